# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade gate for the container runtime's version at each step (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from ....module_utils._core.finding import WARNING, Finding
from ....module_utils._version import etcd
from ....module_utils._version.model import Node
from ....module_utils._version.pins import pin
from ....module_utils._version.verdict import Obstacle, Verdict, unread, verdict
from ....module_utils._version.version import Minor, numbers
from ..commands import Commands
from .migrations import advice

RULE = "gate.container_runtime"
SOURCE = "https://github.com/containerd/containerd/blob/main/RELEASES.md#kubernetes-support"
# From SOURCE at v2.0.0, v2.1.0, 2026-08-22 and 2026-12-31: the oldest recommended release of each minor version.
RECOMMENDED = {
    Minor(1, 29): ((1, 6, 27), (1, 7, 11)),
    Minor(1, 30): ((1, 6, 28), (1, 7, 13), (2, 0, 0), (2, 1, 0)),
    Minor(1, 31): ((1, 6, 34), (1, 7, 20), (2, 0, 0), (2, 1, 0)),
    Minor(1, 32): ((1, 6, 36), (1, 7, 24), (2, 0, 1), (2, 1, 0)),
    Minor(1, 33): ((1, 6, 36), (1, 7, 24), (2, 0, 4), (2, 1, 0)),
    Minor(1, 34): ((1, 6, 39), (1, 7, 28), (2, 0, 6), (2, 1, 3)),
    Minor(1, 35): ((1, 7, 28), (2, 1, 5), (2, 2, 0)),
    Minor(1, 36): ((2, 2, 0), (2, 3, 0)),
    Minor(1, 37): ((2, 3, 0), (2, 4, 0)),
}
# The API server passes WebSockets on to the kubelet: https://github.com/Mirantis/cri-dockerd/issues/560
WEBSOCKETS_SINCE = Minor(1, 36)
ADVISED = pin("containerd").number


def gate(nodes: Sequence[Node], minors: Sequence[Minor], commands: Commands, migrate: str) -> Verdict:
    """Only warnings, because other versions may work.

    minors: those that the steps lead to. migrate: the command that runs migrate_cluster.
    """
    instead = advice("kubeops_container_runtime", "containerd", migrate)
    known = [node for node in nodes if node.runtime in ("containerd", "crio") and numbers(node.runtime_version)]
    findings = [finding for node in known for finding in _findings(node, minors, commands, instead)]
    message = "Docker Engine needs cri-dockerd, and is not checked against the Kubernetes versions"
    if any(minor >= WEBSOCKETS_SINCE for minor in minors):
        message += f"; from {WEBSOCKETS_SINCE}, kubectl exec fails with a cri-dockerd before 0.4.8"
    fix = f"to change to containerd, {instead}"
    findings += [Finding(RULE, WARNING, message, fix, (node.name,)) for node in nodes if node.runtime == "docker"]
    missing = [minor for minor in minors if minor not in RECOMMENDED]
    unknown = unread("a containerd or CRI-O version", [node.name for node in nodes if node not in known and minors])
    if missing and any(node.runtime == "containerd" for node in known):
        unknown = f"this collection has no list of the containerd versions for Kubernetes {missing[0]}"
    return verdict(RULE, "the container runtime is recommended for every step", SOURCE, findings, unknown)


def _findings(node: Node, minors: Sequence[Minor], commands: Commands, instead: str) -> Iterator[Finding]:
    running = numbers(node.runtime_version)
    since = next((minor for minor in minors if not _fits(node.runtime, running, minor)), None)
    if since is None:
        return
    if node.runtime == "crio":
        message = f"CRI-O {node.runtime_version} is older than Kubernetes {since}, but follows its minor versions"
        fix = (
            "upgrade one minor version at a time, each with upgrade_cluster_runtime: true and that minor version's "
            f"release in kubeops_container_runtime_version. Or, to change to containerd, {instead}"
        )
    else:
        listed = ", ".join(f"{etcd.shown(least)}+" for least in RECOMMENDED[since])
        message = f"containerd {node.runtime_version} is not recommended for Kubernetes {since}; these are: {listed}"
        fix = _newer_containerd(commands)
    yield Obstacle(RULE, WARNING, message, fix, (node.name,), since=since)


def with_command(verdicts: Iterable[Verdict], nodes: Sequence[Node], commands: Commands) -> Iterator[Verdict]:
    """The verdicts of version_skew, with the command for a containerd that the kubelet will reject."""
    containerd = {node.name for node in nodes if node.runtime == "containerd"}
    fix = _newer_containerd(commands)
    for entry in verdicts:
        fixed = tuple(
            replace(finding, fix=fix) if containerd.issuperset(finding.hosts) else finding for finding in entry.findings
        )
        yield replace(entry, findings=fixed) if entry.rule == "floor.container_runtime" else entry


def _newer_containerd(commands: Commands) -> str:
    command = commands.playbook("patch_nodes", patch_nodes_only="runtime", kubeops_container_runtime_version=ADVISED)
    return (
        f"upgrade containerd, for example to {ADVISED}, which has long-term support. If the nodes' repositories "
        f"lack it, name a newer version that they have, or set container_runtime_source first:\n{command}"
    )


def _fits(runtime: str, running: tuple[int, ...], minor: Minor) -> bool:
    """A containerd that is newer than all listed ones fits."""
    if runtime == "crio":
        return running[:2] >= (minor.major, minor.minor)
    listed = RECOMMENDED.get(minor)
    return not listed or running >= listed[-1] or any(running[:2] == fixed[:2] and running >= fixed for fixed in listed)
