# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of the virtual address: it is unused before keepalived starts, and has one reachable holder afterwards."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._network.reachability import OPEN
from ..._rules.preflight import rules_vip
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.step import Steps, on_demand
from . import load_balancer, new_nodes

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

# keepalived needs two successful health checks, and then three missed advertisements, before it takes the address.
STARTUP_SECONDS = 20.0
ADVERTISEMENTS = 5
NO_VRRP = (
    "If the network does not support VRRP or floating addresses, as in most clouds, use the provider's load balancer "
    "with kubeops_load_balancer=external. See docs/load_balancer.md"
)


def vip(host: Host) -> str:
    """The address that keepalived manages; empty if there is none."""
    return str(host["kubeops_vip"] or "") if host["kubeops_load_balancer"] == "haproxy" else ""


def _balancers(host: Host) -> dict[str, NodeFacts]:
    return {name: host.node_of(name) for name in load_balancer.hosts(host)}


def new_balancers(host: Host) -> list[str]:
    """Control plane nodes that can start keepalived before they have Kubernetes, because no client uses the address."""
    on_nodes = host.get("kubeops_vip") and vip(host) and not host.group("load_balancers")
    return load_balancer.hosts(host) if on_nodes and new_nodes.cluster_is_new(host) else []


def probe_unused(host: Host, *, preflight: Result) -> dict[str, Any] | None:
    """Probe a new address, unless preflight has done so or the user ignores the rule."""
    probed = "virtual_address" in preflight
    if not vip(host) or not load_balancer.here(host) or probed or rules_vip.IN_USE in host.get("preflight_ignore", ()):
        return None
    balancers = _balancers(host).values()
    is_new = all(balancers) and not any(rules_vip.holds(facts, vip(host)) for facts in balancers)
    return {"virtual_address": vip(host)} if is_new else None


def refuse_used(host: Host, result: Mapping[str, Any]) -> None:
    """Raise a Refusal if a machine that is not a load balancer responds for the address."""
    other_macs = rules_vip.other_machines(result["virtual_address"]["responders"], _balancers(host))
    if other_macs:
        raise Refusal(
            f"The virtual address {vip(host)} (kubeops_vip) is already in use by another machine",
            seen=f"a response from MAC address {', '.join(other_macs)}",
            fix=rules_vip.CHOOSE_ANOTHER,
            rule=rules_vip.IN_USE,
        )


def election(host: Host) -> dict[str, Any] | None:
    """Wait on each load balancer until it holds the address or receives the holder's advertisements."""
    if not vip(host) or not load_balancer.here(host) or host.get("ansible_check_mode"):
        return None
    seconds = STARTUP_SECONDS + ADVERTISEMENTS * float(host["load_balancer_advertisement_interval"])
    return {"virtual_address": vip(host), "election_timeout": seconds}


def require_one_holder(host: Host, *, elections: PerHost) -> None:
    """Raise KubeopsError unless exactly one machine holds the address. It may be outside this run."""
    results = {name: elections[name] for name in host["ansible_play_hosts"]}
    seen = {name: result["virtual_address"] for name, result in results.items() if "virtual_address" in result}
    if rules_vip.IN_USE in host.get("preflight_ignore", ()):
        # With proxy ARP, the network itself responds for the address.
        seen = {name: {**found, "responders": ()} for name, found in seen.items()}
    _require_one_holder(vip(host), {name: found for name, found in seen.items() if not found["detail"]})


def _require_one_holder(address: str, seen: Mapping[str, Mapping[str, Any]]) -> None:
    holders = [name for name, found in seen.items() if found["held"]]
    if len(holders) > 1:
        raise KubeopsError(
            f"Several load balancers hold the virtual address {address} (kubeops_vip): {some(holders)}",
            seen="they do not receive each other's VRRP advertisements",
            fix=f"allow VRRP (IP protocol 112) between the load balancers, then run again. {NO_VRRP}",
            details={"rule": "vip.several_holders"},
        )
    if holders and seen[holders[0]]["responders"]:
        raise KubeopsError(
            f"{holders[0]} holds the virtual address {address} (kubeops_vip), and so does another machine",
            seen=f"a response from MAC address {', '.join(seen[holders[0]]['responders'])}",
            fix="if that is a load balancer outside --limit, run again with all load balancers, so that they learn "
            f"of each other. Otherwise {rules_vip.CHOOSE_ANOTHER}",
            details={"rule": "vip.several_holders"},
        )
    if seen and not holders and not any(found["advertised_by"] for found in seen.values()):
        raise KubeopsError(
            f"No load balancer holds the virtual address {address} (kubeops_vip)",
            seen=f"it is not configured on {some(list(seen))}, and no VRRP advertisement for it arrives there",
            fix="check journalctl -u keepalived -u haproxy on these hosts, then run again",
            details={"rule": "vip.no_holder"},
        )


def connection(host: Host) -> dict[str, Any] | None:
    """Connect from a node to haproxy on the virtual address. haproxy accepts even before an API server exists."""
    port = str(host["kubeops_endpoint"]).rpartition(":")[2]
    if not vip(host) or not port or host.get("ansible_check_mode"):
        return None
    return {"peers": [{"host": "kubeops_vip", "address": vip(host), "ports": [{"port": port}]}], "timeout": 10.0}


def require_connection(host: Host, result: Mapping[str, Any]) -> None:
    """Raise KubeopsError if the node cannot connect. kubeadm would time out and leave a partial node."""
    (found,) = result["peers"]
    if found["result"] != OPEN:
        raise KubeopsError(
            f"{host.name} cannot connect to the virtual address {found['address']} (kubeops_vip), port {found['port']}",
            seen=found["detail"],
            fix=f"allow TCP port {found['port']} from all nodes to the load balancers, then run again. {NO_VRRP}",
            details={"rule": "vip.unreachable"},
        )


STEPS: Steps = {
    "virtual_address_unused": on_demand("load_balancer", "reachability", probe_unused, refuse=refuse_used),
    "virtual_address_connection": on_demand("load_balancer", "reachability", connection, refuse=require_connection),
}
