# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of Cilium: its agents, its operator, its addresses and its policies (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from .....module_utils._health.diagnosis.cilium.model import AGENT, NAMESPACE, OPERATOR
from ..effects import CILIUM_SANDBOX
from ..model import CERTAIN, CLUSTER, LIKELY, Cause, Evidence, Node, quote_pod
from ..remedy import Fix, check, kubectl, query
from ..rules_extensions import scale_up
from . import agents, datapath, policies

# An address also looks unused while its pod starts or ends.
MIN_LEAKED = 3


def causes(seen: Evidence) -> Iterator[Cause]:
    """The findings of all these rules."""
    for rule in (
        datapath.tunnel,
        agents.causes,
        datapath.reverse_path_filter,
        datapath.plugin,
        addresses,
        datapath.services,
        policies.causes,
        operator,
    ):
        yield from rule(seen)


def without_new_pods(seen: Evidence) -> list[str]:
    """The hosts that get a finding anyway. Cilium's CNI plugin would keep a test pod waiting there for a minute."""

    def is_down(node: Node) -> bool:
        return bool(node.cilium.get("problem")) and any(not pod["ready"] for pod in seen.pods_on(node, AGENT))

    return [node.host for node in seen.reachable if is_down(node) or node.cilium.get("full_pools")]


def addresses(seen: Evidence) -> Iterator[Cause]:
    """An agent that starts restores the addresses of existing pods only: Cilium's daemon/cmd/endpoint_restore.go."""
    for node in seen.reachable:
        for pool in node.cilium.get("full_pools", ()):
            what = f"new pods cannot start, because all addresses of the node's pod CIDR {pool['cidr']} are in use"
            text = (
                "move pods to other nodes, and lower maxPods in kubeops_kubelet_config below the number of addresses. "
                "A node's pod CIDR cannot grow"
            )
            fix = Fix(text, query(f"get pods -A -o wide --field-selector spec.nodeName={node.name}"))
            line = f"{pool['size']} of {pool['size']} addresses of {pool['cidr']} are allocated"
            if pool["leaked"] >= MIN_LEAKED and (own := seen.pods_on(node, AGENT)):
                what = "new pods cannot start, because addresses of pods that no longer exist fill the node's pod CIDR"
                line += f", and {pool['leaked']} of them belong to no pod"
                fix = Fix(
                    "restart the node's Cilium agent, which releases them. Existing pods keep their addresses",
                    kubectl(f"-n {NAMESPACE} delete pod {own[0]['name']}"),
                    risk="policies with toFQDNs stop the DNS of this node's pods until the agent runs again",
                )
            lines = (node.quote("agent's status", line),)
            yield Cause("cilium.addresses", (node.host,), what, lines, fix, kind=CILIUM_SANDBOX)


def operator(seen: Evidence) -> Iterator[Cause]:
    """Running pods do not need it, so its loss shows only later."""
    if "operator" not in seen.cilium or ((found := seen.cilium["operator"]) and found["ready"]):
        return
    name = f"the Deployment {NAMESPACE}/{OPERATOR}"
    what = "Cilium's operator is not running, so new nodes may get no pod network, and unused identities pile up"
    pods = [pod for pod in seen.cluster.get("pods") or () if pod["name"].startswith(f"{OPERATOR}-")]
    nodes = [node for node in seen.reachable if any(pod["node"] == node.name for pod in pods)]
    fix = Fix("fix the error in its log or events", query(f"-n {NAMESPACE} describe pods -l name={OPERATOR}"))
    lines = [*(node.last_error(OPERATOR) for node in nodes if node.exited(OPERATOR)), *map(quote_pod, pods)] or [
        f"{name} has no pod"
    ]
    if not found:
        lines = [f"{name} does not exist"]
        fix = Fix("install it again with the tool that has installed Cilium", query("get deployments -A"))
        if seen.manages_cni:
            fix = Fix("see what create_cluster would restore, then run it", check("create_cluster", "--check"))
    elif not found["replicas"]:
        lines = [f"{name} is scaled to zero"]
        fix = scale_up({"name": f"{NAMESPACE}/{OPERATOR}", "stopped": f"deployment/{OPERATOR}"}) or fix
    hosts = tuple(node.host for node in nodes) or (CLUSTER,)
    certainty, kind = (LIKELY, "") if found and found["replicas"] else (CERTAIN, "cilium.no_operator")
    yield Cause("cilium.operator", hosts, what, tuple(lines), fix, certainty, kind)
