# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares a cluster with its inventory. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ..._core.errors import KubeopsError
from ..._core.finding import ERROR, WARNING, Finding, table
from ..._core.ip import bracket
from ..._etcd.model import Member
from .model import ETCD, Expected, Node, Observed, SeenNode

# The kubelet's words where nothing else is wrong; with several reasons they stand in a list.
SHOWN_PODS = 5
UNKNOWN, MISSING = "node_unknown", "node_missing"
NO_NETWORK = "KubeletNotReady: container runtime network not ready"


def judge(expected: Expected, observed: Observed) -> list[Finding]:
    """Every difference from the inventory; empty for a healthy cluster."""
    return [
        *_nodes(expected, observed),
        *_components(expected, observed),
        *_apis(expected, observed),
        *(_etcd(expected, observed) if expected.stacked_etcd else ()),
        *_dns(expected, observed),
        *_addresses(expected, observed),
    ]


def awaits_network(expected: Expected, observed: Observed) -> bool:
    """Nodes have no pod network yet, and this collection does not install it.

    A node with the startup taint has joined a working network. It must be tested, or it would keep the taint.
    """
    if any(
        node.required and observed.nodes[node.name].tainted for node in expected.nodes if node.name in observed.nodes
    ):
        return False
    # Without a cloud controller manager, CoreDNS cannot be scheduled either.
    if observed.nodes and all(seen.uninitialized for seen in observed.nodes.values()):
        return True
    return not expected.pod_network and any(lacks_network(seen) for seen in observed.nodes.values())


def lacks_network(seen: SeenNode) -> bool:
    """Whether the node is not Ready because it has no pod network."""
    return not seen.ready.ready and seen.ready.reason.startswith(NO_NETWORK)


def unverified(expected: Expected, observed: Observed, network: str) -> list[str]:
    """Names of the required nodes whose pods were never seen to answer in this pod network."""
    known = {name for name, seen in observed.nodes.items() if seen.verified_network == network or not seen.testable}
    return [node.name for node in expected.nodes if node.required and node.name not in known]


def error(findings: Iterable[Finding], what: str) -> KubeopsError:
    """The failure of a verification: a heading, and all findings with their evidence."""
    shown = list(findings)
    text = f"{what}, {len(shown)} finding{'s'[: len(shown) != 1]}:\n{table(shown)}"
    return KubeopsError(text, details={"findings": [finding.as_dict() for finding in shown]})


def errors(findings: Iterable[Finding]) -> list[Finding]:
    """Those that make a verification fail."""
    return [finding for finding in findings if finding.level == ERROR]


def finding(rule: str, node: Node | None, message: str, fix: str) -> Finding:
    """About one node (a warning where it is not required), or about the cluster as a whole."""
    level = ERROR if node is None or node.required else WARNING
    return Finding(rule, level, message, fix, (node.name,) if node else ("cluster",))


def _nodes(expected: Expected, observed: Observed) -> Iterator[Finding]:
    for node in expected.nodes:
        yield from _node(node, observed.nodes.get(node.name), expected)
    for name in sorted(set(observed.nodes) - {node.name for node in expected.nodes}) if expected.whole else ():
        line = f"{name}: {{ansible_host: {observed.nodes[name].address}}}"
        fix = f"add it to the inventory as {line}; to remove it from the cluster, then run remove_node -e node={name}"
        yield Finding(UNKNOWN, WARNING, "the node is in the cluster, but not in the inventory", fix, (name,))


def _node(node: Node, seen: SeenNode | None, expected: Expected) -> Iterator[Finding]:
    version = expected.version
    if seen is None:
        fix = f"run add_nodes -e node={node.name}, or remove it from the inventory"
        yield finding(MISSING, node, "the host is in the inventory, but has not joined the cluster", fix)
        return
    if lacks_network(seen) and not expected.pod_network and not seen.tainted:
        message = "the node is not Ready: it has no pod network yet, and kubeops_cni is none"
        yield Finding("node_not_ready", WARNING, message, "install a CNI plugin", (node.name,))
    elif not seen.ready.ready:
        fix = "run journalctl -u kubelet on the node, and check that its CNI plugin is running"
        yield finding("node_not_ready", node, f"the node is not Ready: {seen.ready.reason}", fix)
    if seen.uninitialized:
        message = "the node accepts no ordinary pods until a cloud controller manager has initialized it"
        fix = "install your cloud's controller manager with install_addons, or check its log"
        yield Finding("node_uninitialized", WARNING, message, fix, (node.name,))
    for pressure in seen.pressures:
        yield Finding(
            "node_pressure",
            WARNING,
            f"the node admits no pods because of {pressure}",
            "run df -h and free -m on the node",
            (node.name,),
        )
    if version and seen.version != version:
        fix = "run upgrade_cluster.yml, or correct kubeops_version"
        yield finding("node_version", node, f"the kubelet runs {seen.version}, expected {version}", fix)


def _components(expected: Expected, observed: Observed) -> Iterator[Finding]:
    for node in expected.control_planes:
        for component in expected.components:
            seen = observed.pods.get((component, node.name))
            if seen is None or not seen.ready:
                reason = seen.reason if seen else "its static pod does not exist"
                fix = f"on the node, run crictl ps -a --name {component}, then crictl logs for the newest container"
                yield finding("component_not_ready", node, f"{component} is not ready: {reason}", fix)


def _apis(expected: Expected, observed: Observed) -> Iterator[Finding]:
    places = [(node, f"{bracket(node.address)}:{expected.api_port}") for node in expected.control_planes]
    endpoint: list[tuple[Node | None, str]] = [(None, expected.endpoint)] if expected.endpoint else []
    for node, address in [*places, *endpoint]:
        seen = observed.apis.get(address)
        if seen is None or not seen.ready.ready:
            reason = seen.ready.reason if seen else "not checked"
            fix = "check the API server's log" if node else "check the load balancer: systemctl status haproxy"
            yield finding(
                "api_not_ready", node, f"the API server at https://{address}/readyz is not ready: {reason}", fix
            )
        elif expected.version and seen.version != expected.version:
            message = f"the API server at {address} runs {seen.version}, expected {expected.version}"
            yield finding("api_version", node, message, "run upgrade_cluster.yml, or correct kubeops_version")


def _etcd(expected: Expected, observed: Observed) -> Iterator[Finding]:
    if observed.members is None:
        yield finding(
            "etcd_unreachable", None, f"cannot list the etcd members: {observed.etcd_error}", "check etcd's log"
        )
        return
    members = {member.name: member for member in observed.members}
    wanted = {node.name: node for node in expected.control_planes}
    for name, node in wanted.items():
        if name not in members:
            fix = "rejoin it with replace_control_plane; until then it does not count towards quorum"
            yield finding("etcd_member_missing", node, "the control plane is not a member of etcd", fix)
    for name, member in members.items():
        if expected.whole or name in wanted:
            yield from _member(wanted.get(name), member)


def _member(node: Node | None, member: Member) -> Iterator[Finding]:
    name = member.name or f"{member.id} (never started)"
    if node is None:
        fix = "add its host to the inventory. Only if that host is gone for good: module etcd_member, state=absent"
        yield finding("etcd_member_unknown", None, f"etcd member {name} is not a control plane in the inventory", fix)
        return
    if member.full:
        message = "etcd has reached its quota, and rejects all writes"
        yield finding("etcd_member_unhealthy", node, message, "run maintain_etcd")
    elif not member.healthy:
        yield finding(
            "etcd_member_unhealthy", node, "the etcd member is unreachable or reports errors", "check etcd's log"
        )
    if member.is_learner:
        fix = "wait until it has caught up and is promoted; if it stays a learner, rejoin the node"
        yield finding("etcd_member_learner", node, f"{ETCD} is still a learner (a non-voting member)", fix)


def _dns(expected: Expected, observed: Observed) -> Iterator[Finding]:
    if expected.dns and not observed.dns.ready:
        fix = "run kubectl -n kube-system describe deployment coredns"
        level = WARNING if awaits_network(expected, observed) else ERROR
        yield Finding("dns_not_ready", level, f"CoreDNS is not available: {observed.dns.reason}", fix, ("cluster",))


def _addresses(expected: Expected, observed: Observed) -> Iterator[Finding]:
    nodes = {node.name: node for node in expected.nodes}
    for name, pods in observed.misplaced.items():
        ranges, shown = ", ".join(observed.nodes[name].ranges), ", ".join(pods[:SHOWN_PODS])
        message = (
            f"{len(pods)} pods are unreachable, because their IPs are outside the node's pod CIDR {ranges}: {shown}"
        )
        fix = (
            "kubectl delete pod --namespace NAMESPACE NAME. Save a pod without a controller first: it is not recreated"
        )
        yield finding("pod_address", nodes.get(name, Node(name, "", required=False)), message, fix)
