# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out the steps of a plan with kubeadm. Decides nothing."""

from __future__ import annotations

import shutil
import tempfile
import threading
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from .._core import clock, files, paths, workdir
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._etcd import service_data
from .._kube import api, startup_taint, static_pod
from . import command, config, dry_run, journal, kubelet_flags, kubelet_unit, local_health, output, plan, probe, state

if TYPE_CHECKING:
    from .._core.node_model import Kubernetes

# kubeadm's own timeouts are much shorter; this one only prevents a run from hanging forever.
TIMEOUT_SECONDS = 1200.0
VERIFY_SECONDS = 60.0
ETCD_PHASE = "etcd-join"

# Preflight errors that only report leftovers of an earlier attempt.
# https://kubernetes.io/docs/reference/setup-tools/kubeadm/implementation-details/#preflight-checks
LEFTOVERS = (
    "DirAvailable--var-lib-etcd",
    "FileAvailable--etc-kubernetes-bootstrap-kubelet.conf",
    "FileAvailable--etc-kubernetes-kubelet.conf",
    "FileAvailable--etc-kubernetes-manifests-etcd.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-apiserver.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-controller-manager.yaml",
    "FileAvailable--etc-kubernetes-manifests-kube-scheduler.yaml",
    "FileAvailable--etc-kubernetes-pki-ca.crt",
    "Port-10250",
    "Port-10257",
    "Port-10259",
    "Port-2379",
    "Port-2380",
)


def tolerant(node: config.Node) -> config.Node:
    """Return the node with preflight errors about its own leftovers ignored."""
    own = {*node.ignore_preflight, *LEFTOVERS, f"Port-{node.api_port}"}
    return replace(node, ignore_preflight=tuple(sorted(own)))


def init(runner: Runner, documents: Sequence[config.Document]) -> list[output.Phase]:
    """Run kubeadm init with these documents."""
    return _kubeadm(runner, plan.INIT, "control_plane", documents)


def join(runner: Runner, document: config.Document, role: str, finish: Callable[[], None]) -> list[output.Phase]:
    """Run kubeadm join with this document, then finish. The join counts as unfinished until both have ended."""
    if role != "control_plane" or Path(api.API_SERVER_MANIFEST).exists():
        return _kubeadm(runner, plan.JOIN, role, [document], finish)
    with clock.meanwhile(lambda stop: _end_bootstrap_back_off(runner, stop), kubelet_unit.TIMEOUT_SECONDS):
        return _kubeadm(runner, plan.JOIN, role, [document], finish)


def _end_bootstrap_back_off(runner: Runner, stop: threading.Event) -> None:
    """Restart the kubelet once, if it still lacks its certificate when this node's API server is ready.

    With ControlPlaneKubeletLocalMode it asks that API server, and has been backing off for 2, 4, 8 and 16 s (run in
    client-go's util/certificate/certificate_manager.go). If this fails, the join merely takes longer.
    """
    with suppress(KubeopsError, OSError):
        while not stop.wait(0.3) and not Path(paths.KUBELET_CLIENT).exists():
            if api.own_url() and local_health.healthy(local_health.API_SERVER):
                kubelet_unit.restart(runner)
                return


def remove_startup_flag() -> None:
    """Remove the startup taint from the kubelet's flags, once it has registered its Node.

    Otherwise the taint would return whenever the Node is created again, as after an etcd restore.
    """
    text = files.read_text(paths.KUBELET_FLAGS) or ""
    if f"--{startup_taint.FLAG}={startup_taint.FLAG_VALUE}" in text.replace('"', " ").split():
        mode = Path(paths.KUBELET_FLAGS).stat().st_mode & 0o777
        files.write_atomic(paths.KUBELET_FLAGS, kubelet_flags.without(text, [startup_taint.FLAG]), mode=mode)


def without_etcd(runner: Runner, document: config.Document) -> config.Document:
    """Return the document of a join that leaves this node's etcd member as it is, where kubeadm has that phase.

    kubeadm would restart the member for another manifest. 1.35.6 then tries to promote it again until it gives up
    (MemberPromote in cmd/kubeadm/app/util/etcd/etcd.go).
    """
    if ETCD_PHASE not in runner.run(["kubeadm", "join", "--help"], timeout=30).stdout.split():
        return document
    return {**document, "skipPhases": [*document.get("skipPhases", ()), ETCD_PHASE]}


def reset(runner: Runner, node: config.Node, role: str) -> list[output.Phase]:
    """Reset this node. Stacked etcd data is moved aside; iptables rules, CNI files and an etcd service stay.

    The etcd member and the Node object are removed from a healthy control plane:
    the phase remove-etcd-member would delete the data even where it cannot reach etcd.
    """
    journal.begin(plan.RESET, role)
    stop_kubelet(runner)
    argv = ["reset", "--force", "--cleanup-tmp-dir", "--skip-phases", "remove-etcd-member"]
    socket = ["--cri-socket", node.cri_socket] if node.cri_socket else []
    data = etcd_data()
    of_service = not Path(paths.MANIFESTS, "etcd.yaml").exists() and service_data.belongs_to_service(data)
    phases = command.run(runner, [*argv, *socket], TIMEOUT_SECONDS)
    if not of_service:
        set_aside(data)
        workdir.sweep(data, paths.FIRST_MEMBER_PREFIX)
    journal.end()
    return phases


def stop_kubelet(runner: Runner) -> None:
    """Stop the kubelet, so that it neither restarts what is removed nor registers again."""
    kubelet_unit.stop(runner)


def dry_run_init(runner: Runner, documents: Sequence[config.Document]) -> None:
    """Run kubeadm init --dry-run, which does not change the node; raises what init would raise.

    Preflight is skipped: it needs kernel settings and services that check mode has not set up.
    """
    with command.config_file(config.dump(documents)) as path, tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
        command.validate(runner, path)
        argv = ["init", "--config", path, "--dry-run", "--skip-phases", "preflight"]
        command.run(runner, argv, TIMEOUT_SECONDS, {dry_run.VARIABLE: scratch})


def _kubeadm(
    runner: Runner,
    operation: str,
    role: str,
    documents: Sequence[config.Document],
    finish: Callable[[], None] = lambda: None,
) -> list[output.Phase]:
    version = command.version(runner) if operation == plan.JOIN else ""
    with command.config_file(config.dump(documents), version) as path:
        command.validate(runner, path)
        journal.begin(operation, role)
        phases = command.run(runner, [operation, "--config", path], TIMEOUT_SECONDS)
    finish()
    journal.end()
    return phases


def etcd_data() -> str:
    """The data directory of stacked etcd."""
    manifest = files.read_text(f"{paths.MANIFESTS}/etcd.yaml") or ""
    return static_pod.parse(manifest).data_dir or paths.ETCD_DATA


def set_aside(data: str) -> None:
    """Move the member directory out of the data directory: a mistaken reset can be undone."""
    member = Path(data, "member")
    if member.is_dir():
        # Not a rename: the data directory is often a file system of its own.
        shutil.move(str(member), f"{data.rstrip('/')}.{clock.now():%Y%m%dT%H%M%SZ}")


def verify(runner: Runner, role: str) -> Kubernetes:
    """Observe until the node is a complete member with its role; raises KubeopsError when it does not become one.

    kubeadm join ends when the kubelet has its certificate, moments before it registers its Node.
    """
    observed = clock.watch(
        lambda: probe.probe_kubernetes(runner), lambda found: _is_complete(found, role), VERIFY_SECONDS, 0.3
    )
    if not _is_complete(observed, role):
        raise _incomplete(observed)
    return observed


def _is_complete(observed: Kubernetes, role: str) -> bool:
    return bool(observed["state"] == state.COMPLETE and observed["role"] == role)


def _incomplete(observed: Kubernetes) -> KubeopsError:
    return KubeopsError(
        "kubeadm succeeded, but the node is not fully set up",
        seen="; ".join(observed["evidence"]) or f"state {observed['state']}, role {observed['role']}",
        fix="correct what is reported, then run again with kubeops_on_partial=resume",
        details={"kubernetes": observed},
    )
