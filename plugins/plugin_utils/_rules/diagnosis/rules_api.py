# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API is unreachable: certificates, flags, load balancer, hosts that are down (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.paths import MANIFESTS
from ....module_utils._operations.rehearsal import refused
from . import known_errors, rules_etcd
from .model import (
    API_SERVER,
    CERTAIN,
    CLUSTER,
    COMPONENTS,
    ENDPOINT,
    LIKELY,
    Cause,
    Evidence,
    Node,
    quote_path,
    quote_peer,
)
from .rules_join import unjoined

BALANCER_UNITS = ("haproxy", "keepalived")
# Load balancers that run as pods, by container name. nginx-proxy is Kubespray's.
BALANCER_PODS = ("kube-vip", "haproxy", "keepalived", "nginx-proxy")
EXTRA_ARGS = dict(zip(COMPONENTS, ("etcd", "api_server", "controller_manager", "scheduler")))


def expired_certificates(seen: Evidence) -> Iterator[Cause]:
    """Certificate files have expired. On a host that has not joined, they are leftovers instead."""
    new = {node.host for node in unjoined(seen)}
    for node in (node for node in seen.reachable if node.host not in new):
        expired = [row for row in node.observed.get("certificates") or () if row["verdict"] == "expired"]
        if expired:
            lines = [node.quote(row["path"], row["reason"]) for row in expired[:3]]
            sign = "certificate has expired"
            logged = node.search(API_SERVER, sign) or node.search("kubelet", sign)
            what = f"certificates have expired: {', '.join(row['name'] for row in expired[:4])}"
            yield Cause("api.expired_certificates", (node.host,), what, (*lines, logged), "run recover_certificates")


def rejected_flag(node: Node, component: str) -> str:
    """The log line in which an exited component rejects its command line."""
    lines = node.log(component) if node.crashed(component) else []
    return next((line for line in reversed(lines) if refused.read(line)), "")


def wrong_flag(seen: Evidence) -> Iterator[Cause]:
    """A component rejects its command line."""
    for node in seen.control_planes:
        for component in COMPONENTS:
            if line := rejected_flag(node, component):
                what = f"{component} does not start: {refused.read(line)[0].why}"
                fix = (
                    f"correct the flag in {MANIFESTS}/{component}.yaml. If it comes from the inventory "
                    f"(kubeops_{EXTRA_ARGS[component]}_extra_args, kubeops_feature_gates), correct it there and run "
                    "create_cluster"
                )
                lines = (node.quote(f"{component} log", line),)
                yield Cause("api.wrong_flag", (node.host,), what, lines, fix, kind=f"{component}.flag")


def load_balancer(seen: Evidence) -> Iterator[Cause]:
    """API servers are ready, but the endpoint refuses connections or is unreachable from every host."""
    tried = [(n, peer) for n in seen.reachable for peer in n.observed.get("peers") or () if peer["host"] == ENDPOINT]
    local = seen.load_balancer == "local" and seen.endpoint.startswith("127.0.0.1:")
    if local:  # a host gets its load balancer when it joins
        tried = [(node, peer) for node, peer in tried if node.name in seen.cluster.get("nodes", ())]
    closed = [(node, peer) for node, peer in tried if peer["result"] != "open"]
    cut_off = {node.host for node, _peer in closed}
    errors = [quote_path(host, path) for host, path in seen.failed_paths(ENDPOINT) if host not in cut_off]
    if not seen.api_available or not (closed or errors):
        return
    stopped = [(node, unit) for node in seen.reachable for unit in BALANCER_UNITS if node.stopped(unit)]
    everywhere = len(closed) == len(tried) and (len(tried) > 1 or any(node.api_ready for node, _peer in closed))
    if not (stopped or errors or everywhere or any(peer["result"] == "refused" for _node, peer in closed)):
        return  # only some hosts are affected: see rules_start.network
    hosts, lines, fix = _balancer(seen, stopped)
    if local and not stopped:
        hosts = tuple(sorted({*cut_off, *(host for host, _path in seen.failed_paths(ENDPOINT))}))
        fix = "check journalctl -u haproxy on these nodes; create_cluster restores their load balancer's configuration"
    probes = [*(quote_peer(node, peer) for node, peer in closed[:2]), *errors[:2]]
    what = f"API servers are ready, but the control plane endpoint {seen.endpoint} is not responding"
    certainty = CERTAIN if everywhere or stopped else LIKELY
    yield Cause("api.load_balancer", hosts or (CLUSTER,), what, (*lines[:3], *probes[:2]), fix, certainty)


def _balancer(seen: Evidence, stopped: list[tuple[Node, str]]) -> tuple[tuple[str, ...], list[str], str]:
    """Hosts, evidence and fix for the load balancer that this cluster uses."""
    with_units = [node for node in seen.reachable if any(node.service(unit).get("enabled") for unit in BALANCER_UNITS)]
    logged = [line for node in with_units for unit in BALANCER_UNITS if (line := node.last_error(unit))]
    repair = ". create_cluster restores the configuration" if seen.load_balancer in ("haproxy", "local") else ""
    if stopped:
        units = " ".join(dict.fromkeys(unit for _node, unit in stopped))
        lines = [node.quote(f"service {unit}", "not running") for node, unit in stopped[:2]]
        fix = f"run systemctl start {units} on these hosts, and check the journal for why it stopped{repair}"
        return tuple(dict.fromkeys(node.host for node, _unit in stopped)), [*lines, *logged], fix
    for name in BALANCER_PODS:
        if nodes := [node for node in seen.reachable if node.container(name) or seen.pods_on(node, name)]:
            lines = [line for node in nodes if (line := node.last_error(name))]
            fix = f"check the log and the manifest of {name} on these hosts, especially its address and interface"
            fixes = known_errors.KUBE_VIP if name == "kube-vip" else ()
            return tuple(node.host for node in nodes), lines, known_errors.fix_for(" ".join(lines), fixes, fix)
    if with_units or seen.load_balancer == "haproxy":
        fix = f"run systemctl status haproxy keepalived on the load balancers, and check who has the virtual IP{repair}"
        return (), logged, fix
    if seen.load_balancer == "none":
        return (), [], "check that kubeops_endpoint resolves to the control plane node, and that its port is open"
    fix = (
        "check the load balancer in front of the API servers: its DNS name, its listener, its backends and their "
        "health checks, and the firewalls in between"
    )
    return (), [], fix


def unreachable_hosts(seen: Evidence) -> Iterator[Cause]:
    """Hosts that returned no evidence."""
    if not seen.unreachable_hosts:
        return
    needed = not (seen.partial or rules_etcd.has_quorum(seen) or rules_etcd.can_regain_quorum(seen))
    voters = rules_etcd.members(seen) if needed and seen.control_planes else {}
    for node in (node for node in seen.nodes if node.unreachable):
        found = seen.node_objects.get(node.name) or {}
        fix = "start the machine, or correct Ansible's connection to it (address, SSH, sudo, Python)"
        if found.get("ready"):
            fix = "the Node is Ready, so check Ansible's connection to it (address, SSH, sudo, Python)"
        elif node.name in voters:
            fix += ". etcd needs these hosts for its quorum. Only if they are permanently lost, run rescue_etcd"
        elif found:
            fix += ". Only if it is permanently lost, run remove_node"
        lines = (node.quote("Ansible", node.unreachable), f"Node {node.name}: {found['reason']}" if found else "")
        yield Cause("node.silent", (node.host,), "the host is unreachable, or could not be inspected", lines, fix)
