# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade gate for the pod network: before which step it must move, to which release, and how (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from ....module_utils._core.finding import WARNING, Finding
from ....module_utils._network.cni import compatibility
from ....module_utils._network.cni.compatibility import SOURCES, TESTED, Move
from ....module_utils._version.verdict import Obstacle, Verdict, verdict
from ....module_utils._version.version import Minor, numbers

Network = Mapping[str, str]

RULE = "gate.pod_network"
ADDONS = "https://kubernetes.io/docs/concepts/cluster-administration/addons/"
CALICO = "https://raw.githubusercontent.com/projectcalico/calico/v{version}/manifests/{file}"
# The commands are those of https://docs.tigera.io/calico/latest/operations/upgrading/kubernetes-upgrade, by release.
APPLY = "kubectl apply --server-side --force-conflicts -f"
OPERATOR_CRDS = {(3, 30): "operator-crds.yaml", (3, 32): "v1_crd_projectcalico_org.yaml"}
NEW_UIDS_SINCE = (3, 28)
OPERATOR_NAMESPACE = "calico-system"
CILIUM_GUIDE = "https://docs.cilium.io/en/stable/operations/upgrade/"


def gate(networks: Sequence[Network], origin: Minor, target: Minor) -> Verdict:
    """Only warnings: both projects say that versions that they do not test may work. flannel has no upper limit."""
    listed = [network for network in networks if network["name"] in TESTED]
    reasons = [compatibility.unknown(network["name"], network["version"]) for network in listed]
    findings = [
        finding for network, why in zip(listed, reasons) if not why for finding in _findings(network, origin, target)
    ]
    if any(network["name"] == "Weave Net" for network in networks):
        message = "Weave Net was archived in 2024; it gets no fixes, and is not tested with newer Kubernetes versions"
        findings.append(Finding(RULE, WARNING, message, "plan a move to another pod network", ("cluster",)))
    unknown = "; ".join(filter(None, reasons)) if networks else "no Calico, Cilium or flannel was found"
    source = SOURCES[listed[0]["name"]] if listed else ADDONS
    return verdict(RULE, "the pod network is tested with every step", source, findings, unknown)


def _findings(network: Network, origin: Minor, target: Minor) -> Iterator[Finding]:
    name, version = network["name"], network["version"]
    span = compatibility.tested(name, version)
    if span and target < span[0]:
        releases = " or ".join(compatibility.releases_for(name, target))
        fix = f"upgrade Kubernetes to {span[0]}" + (f", or use {name} {releases}" if releases else "")
        yield Finding(RULE, WARNING, _untested(name, version, target), fix, ("cluster",))
    for move in compatibility.moves(name, version, origin, target):
        fix = f"check {SOURCES[name]} for a release that is"
        if move.to:
            fix = _calico(move, network["namespace"]) if name == "Calico" else _cilium(move)
        yield Obstacle(RULE, WARNING, _untested(name, move.origin, move.before), fix, ("cluster",), since=move.before)


def _untested(name: str, version: str, kubernetes: Minor) -> str:
    span = compatibility.tested(name, version)
    if span is None:
        return f"{name} {version} is end of life, and is not tested with Kubernetes {kubernetes}"
    return f"{name} {version} is tested with Kubernetes {span[0]} to {span[1]}, but not with {kubernetes}"


def _calico(move: Move, namespace: str) -> str:
    text = f"upgrade Calico to {move.to} right before this step."
    if numbers(move.origin) < NEW_UIDS_SINCE <= numbers(move.to):
        text += " First remove any ownerReferences to projectcalico.org/v3 objects, because their UIDs change."
    if namespace == OPERATOR_NAMESPACE:
        crds = [file for since, file in OPERATOR_CRDS.items() if since <= numbers(move.to)][-1:]
        return "\n".join(
            [
                f"{text} If Helm installed the operator, upgrade its chart; otherwise:",
                *(f"{APPLY} {CALICO.format(version=move.to, file=file)}" for file in (*crds, "tigera-operator.yaml")),
                f"kubectl wait installation/default --for=jsonpath={{.status.calicoVersion}}=v{move.to} --timeout=30m",
                "kubectl -n calico-system rollout status deployment/calico-typha --timeout=10m",
            ]
        )
    return "\n".join(
        [
            f"{text} With kubeops_cni: calico, set cni_manifest and run create_cluster. Otherwise download the kind of "
            "manifest that you installed, and repeat your changes in it before you apply it:",
            f"curl -fL -o upgrade.yaml {CALICO.format(version=move.to, file='calico.yaml')}",
            f"{APPLY} upgrade.yaml",
            f"kubectl -n {namespace} rollout status daemonset/calico-node",
        ]
    )


def _cilium(move: Move) -> str:
    """Cilium supports only upgrades to the next minor version."""
    first, last = numbers(move.origin)[:2], numbers(move.to)[:2]
    releases = [release for release in compatibility.PATCHES["Cilium"] if first < numbers(release)[:2] <= last]
    return (
        f"upgrade Cilium to {', then '.join(releases)} right before this step, and read each one's upgrade notes. With "
        "kubeops_cni: cilium, set version in kubeops_cilium and run create_cluster. Otherwise follow Cilium's guide, "
        f"which begins with a pre-flight check: {CILIUM_GUIDE}"
    )
