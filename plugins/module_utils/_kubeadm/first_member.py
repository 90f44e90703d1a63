# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a new cluster's first etcd member start with the flags that it keeps, so that it needs no restart later.

With those flags, etcd exits unless it has a write-ahead log (_etcd/initial_flags.py). So the image's etcd creates the
empty cluster before the kubelet starts. Where that is not possible, the member keeps kubeadm's flags.
"""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .._core import files, paths, workdir
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._etcd import initial_flags, programs, temporary_etcd
from .._kube import static_pod
from . import act, command, config, generate, journal, output, plan, probe, state

MANIFEST = f"{paths.MANIFESTS}/etcd.yaml"
PHASES = ("preflight", "etcd", "certs")
# What a new member stores, or derives its IDs from.
IDENTITY = ("name", "initial-cluster", "initial-cluster-token", "initial-advertise-peer-urls", "advertise-client-urls")
# With these, the flags do not say where the data is, who owns it, or how the cluster is formed.
_INDIRECT = re.compile(r"--(?:wal-dir|config-file|discovery)|ETCD_|\$\(|runAsUser|subPath")

Documents = Sequence[config.Document]


def prepare(runner: Runner, documents: Documents) -> tuple[Documents, list[output.Phase], list[str]]:
    """On a bare node. Returns the documents for the rest of kubeadm init, the phases that ran, and warnings."""
    skipped = {phase.partition("/")[0] for phase in documents[0].get("skipPhases") or ()}
    if skipped & set(PHASES) or documents[1]["etcd"].get("external"):
        return documents, [], []
    with command.config_file(config.dump(documents)) as path:
        command.validate(runner, path)
        journal.begin(plan.INIT, state.CONTROL_PLANE)
        # It also pulls the image, and requires an empty data directory.
        phases = command.run(runner, ["init", "phase", "preflight", "--config", path], act.TIMEOUT_SECONDS)
        phases += command.run(runner, ["init", "phase", "etcd", "local", "--config", path], act.TIMEOUT_SECONDS)
        with ThreadPoolExecutor(max_workers=1) as pool:
            warnings = pool.submit(_settle_or_warn, runner)  # it needs no certificate
            phases += command.run(runner, ["init", "phase", "certs", "all", "--config", path], act.TIMEOUT_SECONDS)
    return _without(documents, PHASES), phases, warnings.result()


def _settle_or_warn(runner: Runner) -> list[str]:
    try:
        _settle(runner, files.read_text(MANIFEST) or "")
    except (KubeopsError, OSError) as error:
        reason = error.what if isinstance(error, KubeopsError) else error
        return [f"etcd's data could not be created in advance, so this member restarts once later: {reason}"]
    return []


def resume(runner: Runner, documents: Documents) -> Documents:
    """After an unfinished init. Unused data may have outdated settings; a member that has started keeps its flags."""
    live, data = files.read_text(MANIFEST) or "", act.etcd_data()
    workdir.sweep(data, paths.FIRST_MEMBER_PREFIX)
    if probe.has_unused_data(data):
        act.set_aside(data)
    if initial_flags.begins_a_cluster(static_pod.parse(live)) or not Path(data, "member", "wal").is_dir():
        return documents
    wanted = initial_flags.kept(generate.static_pods(runner, config.dump(documents)).get("etcd", live), live)
    if wanted != live:
        files.write_atomic(MANIFEST, wanted, mode=0o600, backup=True)
    return _without(documents, ["etcd"])


def is_plain(manifest: str) -> bool:
    """Whether the member bootstraps alone, in a directory that has the same path on the host (pure)."""
    pod = static_pod.parse(manifest)
    alone = pod.argument("initial-cluster") == f"{pod.argument('name')}={pod.argument('initial-advertise-peer-urls')}"
    mounted = all(f" {key}: {pod.argument('data-dir')}\n" in manifest for key in ("path", "mountPath"))
    return alone and mounted and not _INDIRECT.search(manifest)


def create_data(runner: Runner, etcd: str, pod: static_pod.StaticPod, work: str) -> None:
    """Bootstrap the pod's member with this binary, which listens only on sockets in work."""
    data = pod.argument("data-dir")
    flags = [f"--{name}={pod.argument(name)}" for name in IDENTITY if pod.argument(name)]
    flags += ["--unsafe-no-fsync=false", "--heartbeat-interval=10", "--election-timeout=100"]
    with workdir.work_directory(data, paths.FIRST_MEMBER_PREFIX) as aside:
        with temporary_etcd.started(runner, etcd, work, 0, [*flags, f"--data-dir={aside}"]) as gateway:
            gateway.members()
        os.utime(Path(aside, probe.DATABASE), (probe.UNUSED, probe.UNUSED))
        Path(aside, "member").rename(Path(data, "member"))
        files.sync_directory(data)


def _settle(runner: Runner, manifest: str) -> None:
    pod = static_pod.parse(manifest)
    exportable = any(runner.which(words[0]) for words in programs.EXPORTERS)
    if not exportable or not is_plain(manifest) or Path(pod.argument("data-dir"), "member").exists():
        return
    with workdir.work_directory(workdir.room(), paths.FIRST_MEMBER_PREFIX, temporary_etcd.end_processes) as work:
        # An etcd on the host may have another version.
        programs.Source(runner).from_image(pod.image, ["etcd"], work)
        create_data(runner, f"{work}/etcd", pod, work)
    files.write_atomic(MANIFEST, initial_flags.settled(manifest), mode=0o600)


def _without(documents: Documents, phases: Sequence[str]) -> Documents:
    init, *others = documents
    return [{**init, "skipPhases": [*(init.get("skipPhases") or ()), *phases]}, *others]
