# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Regenerates static pod manifests that were deleted, or that the kubelet cannot read. It needs no API server."""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from .._core import files, paths
from .._core.plan import Plan, Refused, Step, named_diff
from .._core.runner import Runner
from .._etcd import initial_flags, service_data
from .._host import static_pods
from .._kube import static_pod, upgrade_trial
from .._pki import load
from . import component, config, containers, drift, generate, state
from .local_health import API_SERVER, ETCD

if TYPE_CHECKING:
    from .._core.node_model import Kubernetes

MANIFEST = "manifest"
UNENCRYPTED = Refused(
    "made_with",
    f"the node has the encryption keys {paths.ENCRYPTION}, and the regenerated API server would not use them",
    "kubeops_encryption_at_rest",
    "set kubeops_encryption_at_rest to true. If no Secret is encrypted any more, move the file away instead",
)


def established(observed: Kubernetes) -> bool:
    """Whether kubeadm once finished on this control plane node, and nothing has begun to remove it (pure)."""
    markers = observed["markers"]
    finished = markers["ca"] and markers["kubelet_conf"] and markers["kubelet_config"]
    undone = markers["unfinished"] or markers["bootstrap_conf"] or markers["etcd_member"] is False
    return bool(observed["role"] == state.CONTROL_PLANE and finished and not undone)


def observe(runner: Runner, observed: Kubernetes, cluster: config.Cluster, node: config.Node) -> Plan:
    """Plan the manifests to write. One that an operation has moved aside, or whose component runs, is left alone."""
    names = [name for name in generate.MANIFESTS if name != ETCD or not cluster.external_etcd]
    texts = {name: files.read_text(str(static_pods.manifest(name))) for name in names}
    lost = [
        name
        for name, text in texts.items()
        if text is None or not (static_pod.is_pod(text) or containers.running(name))
    ]
    if not lost or not established(observed) or static_pods.set_aside(names):
        return Plan()
    cluster = before_trial(cluster, texts)
    generated = generate.static_pods(runner, config.dump(config.init_documents(cluster, node)))
    wanted = upgrade_trial.continued(generated, texts)
    data = static_pod.parse(wanted.get(ETCD, "")).data_dir or paths.ETCD_DATA
    if ETCD in lost and (not Path(data, "member").is_dir() or service_data.belongs_to_service(data)):
        return Plan()  # the node has to join etcd again, or its etcd is no static pod
    if API_SERVER in lost and not cluster.encryption_file and Path(paths.ENCRYPTION).exists():
        return Plan(refusals=(UNENCRYPTED,))
    if API_SERVER in lost and (refusals := other_subnet(cluster.service_subnet)):
        return Plan(refusals=refusals)
    return plan(wanted, texts, lost, cluster.version)


def before_trial(cluster: config.Cluster, live: Mapping[str, str | None]) -> config.Cluster:
    """During a trial upgrade, the inventory may name its target, and manifests for that would commit it (pure)."""
    return replace(cluster, version=upgrade_trial.in_progress(live)[0] or cluster.version)


def other_subnet(subnets: str) -> tuple[Refused, ...]:
    """Without the manifest, only the certificate knows the Service subnet: it has the subnet's first address."""
    address = str(ipaddress.ip_network(subnets.split(",", maxsplit=1)[0].strip(), strict=False)[1])
    found = load.certificates(files.read_bytes(paths.API_SERVER_CERT) or b"")[0].ip_addresses
    evidence = f"the Service subnet would be {subnets}, but the API server's certificate is for {', '.join(found)}"
    fix = "set kubeops_service_subnet, and all other settings of the cluster that the inventory lacks"
    return () if address in found else (Refused("made_with", evidence, "kubeops_service_subnet", fix),)


def plan(wanted: Mapping[str, str], live: Mapping[str, str | None], lost: Collection[str], version: str) -> Plan:
    """The steps (pure). The remaining manifests must agree with the settings that cannot change."""
    intact = {name: text or "" for name, text in live.items() if name not in lost}
    versions = [upgrade_trial.committed(intact[name]) for name in static_pod.KUBERNETES if name in intact]
    refusals = (
        *drift.refuse_version(version, next(iter(versions), "")),
        *drift.refuse_remaking(generate.Generated(wanted), drift.Live(intact)),
    )
    # With kubeadm's own flags, etcd would bootstrap a new cluster if it ever lost its data.
    texts = {name: initial_flags.settled(wanted[name]) if name == ETCD else wanted[name] for name in lost}
    steps = tuple(
        Step(
            MANIFEST,
            str(static_pods.manifest(name)),
            "the manifest is missing" if live[name] is None else "the manifest is invalid",
            {"name": name, "text": text},
        )
        for name, text in texts.items()
    )
    diffs = tuple(named_diff(step.target, live[step.data["name"]] or "", step.data["text"]) for step in steps)
    return Plan(refusals=refusals) if refusals else Plan(steps, diffs=diffs)


def act(runner: Runner, steps: Sequence[Step]) -> None:
    """Write all of them before waiting for any, because the components need each other."""
    for step in steps:
        files.write_atomic(step.target, step.data["text"], mode=0o600, backup=True)
    component.Kubelet(runner).reload()  # its back-off would hold back components that exited meanwhile
    for step in steps:
        component.StaticPod(runner, step.data["name"]).require_healthy()
