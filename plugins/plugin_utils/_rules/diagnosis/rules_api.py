# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The API is unreachable: certificates, flags, load balancer, hosts that are down (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from ....module_utils._core.paths import MANIFESTS, STATE
from ....module_utils._network.load_balancer.model import HAPROXY_CONFIG
from ....module_utils._operations.rehearsal import refused
from . import known_errors, rules_etcd
from .model import (
    API_SERVER,
    CERTAIN,
    CLUSTER,
    COMPONENTS,
    ENDPOINT,
    ETCD,
    LIKELY,
    Cause,
    Evidence,
    Node,
    quote_path,
    quote_peer,
)
from .remedy import CREATE_CLUSTER, FIREWALL, Fix, container_log, inspect, limited, playbook, query, shell
from .rules_join import unjoined

BALANCER_UNITS = ("haproxy", "keepalived")
# Load balancers that run as pods, by container name. nginx-proxy is Kubespray's.
BALANCER_PODS = ("kube-vip", "haproxy", "keepalived", "nginx-proxy")
# haproxy (src/haproxy.c, src/cfgparse.c) and keepalived (core/main.c) when they cannot use their configuration.
CONFIGURATION_SIGNS = (
    "errors found in configuration",
    "error(s) found in configuration",
    "Cannot open configuration",
    "Config files missing",
)
MISSPELT = "if it is a misspelling of a flag that you need, correct it instead"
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
            # Control plane nodes are recovered together, because etcd's members need each other.
            run = limited if node.member and not node.control_plane else playbook
            fix = Fix("run recover_certificates", run("recover_certificates"))
            yield Cause("api.expired_certificates", (node.host,), what, (*lines, logged), fix)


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
                fix = _without_flag(component, refused.read(line)[0])
                lines = (node.quote(f"{component} log", line),)
                yield Cause("api.wrong_flag", (node.host,), what, lines, fix, kind=f"{component}.flag")


def _without_flag(component: str, rejected: refused.Refused) -> Fix:
    """An unknown flag may be a misspelt one, without which the API server or etcd would let everyone in."""
    manifest, variables = f"{MANIFESTS}/{component}.yaml", f"kubeops_{EXTRA_ARGS[component]}_extra_args"
    if rejected.why == f"--{rejected.flag} is unknown" and component not in (API_SERVER, ETCD):
        # The kubelet ignores files whose names begin with a dot.
        kept, new = f"{STATE}/{component}.yaml.rejected", f"{MANIFESTS}/.{component}.new"
        edited = f"umask 077 && grep -Ev -e '--{rejected.flag}([^a-z0-9-]|$)' {kept} > {new} && mv {new} {manifest}"
        text = f"remove the flag from {manifest}, and also from {variables} if it is there. The file is kept as {kept}"
        return Fix(text, shell(f"mkdir -p {STATE} && cp -p {manifest} {kept} && {edited}"), risk=MISSPELT)
    text = (
        f"if it comes from the inventory ({variables}, kubeops_feature_gates), correct it there first. "
        f"create_cluster then generates {manifest} again"
    )
    return Fix(text, CREATE_CLUSTER)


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
    hosts, lines, fix = _balancer(seen, stopped, _suspect_units({peer["result"] for _node, peer in closed}))
    if local and not stopped:
        hosts = tuple(sorted({*cut_off, *(host for host, _path in seen.failed_paths(ENDPOINT))}))
        fix = Fix("create_cluster restores the configuration of these nodes' haproxy", CREATE_CLUSTER)
    probes = [*(quote_peer(node, peer) for node, peer in closed[:2]), *errors[:2]]
    what = f"API servers are ready, but the control plane endpoint {seen.endpoint} is not responding"
    certainty = CERTAIN if stopped else LIKELY
    yield Cause("api.load_balancer", hosts or (CLUSTER,), what, (*lines[:3], *probes[:2]), fix, certainty)


def claimed_address(seen: Evidence) -> Iterator[Cause]:
    """A connection fails whose address and port a Service has. Its users may need it, so no command changes it."""
    failed: dict[tuple[str, int], str] = {}
    at_endpoint = dict(seen.failed_paths(ENDPOINT))
    for node in seen.reachable:
        for peer in node.observed.get("peers") or ():
            address = (node.network.get("ends") or {}).get(peer["host"], [peer["address"]])[-1]
            if peer["result"] != "open":
                failed.setdefault((address, peer["port"]), quote_peer(node, peer))
            elif peer["host"] == ENDPOINT and node.host in at_endpoint:  # the Service's pods have answered
                failed.setdefault((address, peer["port"]), quote_path(node.host, at_endpoint[node.host]))
    for claim in seen.cluster.get("claims") or ():
        for port in (port for port in claim["ports"] if (claim["address"], port) in failed):
            namespace, _slash, name = claim["name"].partition("/")
            what = f"the Service {claim['name']} takes the connections to the control plane's port {port}"
            lines = (f"its {claim['field']} has {claim['address']}", failed[claim["address"], port])
            text = "give the Service another address or port. Use kubectl with the options of this command"
            fix = Fix(text, query(f"-n {namespace} get service {name} -o yaml"))
            yield Cause("api.claimed_address", (CLUSTER,), what, lines, fix, LIKELY, "network.blocked")


def cut_watches(seen: Evidence) -> Iterator[Cause]:
    """Kubelets and controllers learn of changes through watches, and list everything again when one is cut."""
    tested = next(filter(None, (node.observed.get("cut_watch") for node in seen.control_planes)), "")
    ours = seen.load_balancer in ("haproxy", "local")
    nodes = [node for node in seen.reachable if ours and node.observed.get("short_timeouts")]
    if not (tested or nodes):
        return
    lines = [node.quote(HAPROXY_CONFIG, ", ".join(node.observed["short_timeouts"])) for node in nodes]
    fix = Fix("raise the idle timeouts of the load balancer, and of firewalls before it, to an hour or more", FIREWALL)
    if nodes:
        fix = Fix("create_cluster restores the configuration of haproxy", CREATE_CLUSTER)
    what = "the load balancer answers requests, but cuts watches"
    hosts, evidence = tuple(node.host for node in nodes), (tested and f"through {seen.endpoint}, {tested}", *lines)
    yield Cause("api.load_balancer", hosts or (CLUSTER,), what, evidence, fix, CERTAIN if nodes and tested else LIKELY)


def _suspect_units(failures: set[str]) -> tuple[str, ...]:
    """The running units whose log can explain how connections to the endpoint fail. Other errors are older ones."""
    if not failures:
        return ("haproxy",)  # it accepts connections, and has no backend for them
    return () if failures == {"refused"} else ("keepalived",)  # a host that refuses has the address


def _balancer(
    seen: Evidence, stopped: list[tuple[Node, str]], suspects: tuple[str, ...]
) -> tuple[tuple[str, ...], list[str], Fix]:
    """Hosts, evidence and fix for the load balancer that this cluster uses."""
    with_units = [node for node in seen.reachable if any(node.service(unit).get("enabled") for unit in BALANCER_UNITS)]
    sources = stopped or [(node, unit) for node in with_units for unit in suspects]
    logged = [line for node, unit in sources if (line := node.last_error(unit))]
    ours = seen.load_balancer in ("haproxy", "local")
    restored = Fix("create_cluster restores the configuration of haproxy and keepalived", CREATE_CLUSTER)
    if stopped:
        units = " ".join(dict.fromkeys(unit for _node, unit in stopped))
        lines = [node.quote(f"service {unit}", "not running") for node, unit in stopped[:2]]
        fix = Fix("start the service, and check its journal for why it stopped", shell(f"systemctl start {units}"))
        if ours and any(node.search(unit, *CONFIGURATION_SIGNS) for node, unit in stopped):
            fix = restored
        return tuple(dict.fromkeys(node.host for node, _unit in stopped)), [*lines, *logged], fix
    for name in BALANCER_PODS:
        if nodes := [node for node in seen.reachable if node.container(name) or seen.pods_on(node, name)]:
            lines = [line for node in nodes if (line := node.last_error(name))]
            text = f"check the log and the manifest of {name} on these hosts, especially its address and interface"
            fix = Fix(text, container_log(name))
            fixes = known_errors.KUBE_VIP if name == "kube-vip" else ()
            return tuple(node.host for node in nodes), lines, known_errors.fix_for(" ".join(lines), fixes, fix)
    if with_units or seen.load_balancer == "haproxy":
        text = "check haproxy and keepalived on the load balancers, and who has the virtual IP"
        status = inspect("systemctl status haproxy keepalived; ip -brief address", [node.host for node in with_units])
        return (), logged, Fix(f"{text}. {restored.text}", status, restored.command) if ours else Fix(text, status)
    reach = inspect(f"getent hosts {shlex.quote(seen.endpoint.rpartition(':')[0].strip('[]'))}; ss -tln")
    if seen.load_balancer == "none":
        text = "check that kubeops_endpoint resolves to the control plane node, and that its port is open"
        return (), [], Fix(text, reach)
    text = (
        "check the load balancer in front of the API servers: its DNS name, its listener, its backends and their "
        "health checks, and the firewalls in between"
    )
    return (), [], Fix(text, reach)


def unreachable_hosts(seen: Evidence) -> Iterator[Cause]:
    """Hosts that returned no evidence."""
    if not seen.unreachable_hosts:
        return
    needed = not (seen.partial or rules_etcd.has_quorum(seen) or rules_etcd.can_regain_quorum(seen))
    voters = rules_etcd.members(seen) if needed and seen.control_planes else {}
    # A Node stays Ready for most of a minute after its machine has stopped.
    kubelets = (seen.cluster.get("job") or {}).get("kubelets") or {}
    silent_kubelets = {failure["node"] for failure in kubelets.get("failures", ())}
    for node in (node for node in seen.nodes if node.unreachable):
        found = seen.node_objects.get(node.name) or {}
        fix = "start the machine, or correct Ansible's connection to it (address, SSH, sudo, Python)"
        if found.get("ready") and node.name not in silent_kubelets:
            fix = "the Node is Ready, so check Ansible's connection to it (address, SSH, sudo, Python)"
        elif node.name in voters:
            fix += ". etcd needs these hosts for its quorum. Only if they are permanently lost, run rescue_etcd"
        elif found:
            fix += ". Only if it is permanently lost, run remove_node"
        lines = (node.quote("Ansible", node.unreachable), f"Node {node.name}: {found['reason']}" if found else "")
        yield Cause(
            "node.silent",
            (node.host,),
            "the host is unreachable, or could not be inspected",
            lines,
            Fix(fix, inspect("uptime")),
        )
