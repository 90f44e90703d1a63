# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods do not start, or cannot reach each other or a Service (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ....module_utils._health.verify.pods import NAMESPACE as TEST_NAMESPACE
from ....module_utils._network.cni.policy_manifest import NAME as POLICY_CONTROLLER
from . import known_errors
from .cilium import agents as cilium_agents
from .live.scene import tunnel_port
from .model import (
    CERTAIN,
    CLUSTER,
    LIKELY,
    POSSIBLE,
    RECENT_SECONDS,
    Cause,
    Evidence,
    Node,
    is_unanswered,
    quote_path,
    quote_pod,
)
from .remedy import (
    FIREWALL,
    SYSTEM_PODS,
    Fix,
    container_log,
    inspect,
    journal,
    kubectl,
    module,
    query,
    shell,
)

# By the app label of a CNI plugin's DaemonSet: its main container, and what it needs between nodes by default.
AGENTS = {
    "flannel": ("kube-flannel", "UDP port 8472 (4789 with Windows workers)"),
    "calico-node": ("calico-node", "TCP port 179 and IP-in-IP, or UDP port 4789 for VXLAN"),
    "cilium": ("cilium-agent", "UDP port 8472 and TCP port 4240"),
    "kube-router": ("kube-router", "TCP port 179 and IP-in-IP"),
    "weave-net": ("weave", "TCP port 6783 and UDP ports 6783 and 6784"),
    "canal": ("calico-node", "UDP port 8472"),
    "antrea": ("antrea-agent", "UDP port 6081"),
}
PROXY = "kube-proxy"
# These commonly implement Services themselves.
PROXY_REPLACEMENTS = ("cilium", "kube-router", "antrea")
SERVICE_PATHS = ("dns_service", "api_service")
# pkg/kubelet/kuberuntime, containerd's internal/cri/server, CRI-O's server/sandbox_network.go, and cri-dockerd.
NETWORK_SIGNS = (
    "failed to setup network for sandbox", "failed to create pod network sandbox", "cni failed to set up pod",
    "failed (add)", "failed (delete)",
)  # fmt: skip
START_SIGNS = (
    "Failed to create sandbox", "CreatePodSandbox", "RunPodSandbox", "CreateContainerError", "RunContainerError",
)  # fmt: skip
SYSTEM_POD = r"kube-system|kube-flannel|calico-system"
SANDBOX_ID = re.compile(r'sandbox \\*"([0-9a-f]{12})')
# The kubelet retries a failed sandbox about every 15 seconds. An older error is over, unless a pod is still stuck.
SANDBOX_SECONDS = 30
# The overhead of a tunnel: https://docs.tigera.io/calico/latest/networking/configuring/mtu
VXLAN_BYTES = 50
# Cilium's devices have the MTU of the node network, and its routes subtract the overhead.
TUNNELS = ("flannel.", "vxlan.calico")
LINKS = inspect("ip link")
BRIDGES = ("cni0", "cbr0", "kubeops0")


def _failed_pod_paths(seen: Evidence) -> dict[str, str]:
    """By host, the first failed probe of a pod's own address."""
    return {host: quote_path(host, path) for host, path in reversed(seen.unanswered_paths("dns_pod"))}


def _plugin_traffic(seen: Evidence) -> str:
    """The traffic that this cluster's CNI plugin needs between nodes."""
    needed = next((ports for app, (_name, ports) in AGENTS.items() if seen.pods(app)), "the CNI plugin's traffic")
    own = max((tunnel_port(node, "cilium_vxlan") for node in seen.reachable), default=0)
    return needed.replace("8472", str(own)) if own and needed == AGENTS["cilium"][1] else needed


def agent(seen: Evidence) -> Iterator[Cause]:
    """The CNI plugin's pod, or the NetworkPolicy controller that it and new pods wait for, is not ready on a node."""
    explained = {(host, "cilium") for cause in cilium_agents.causes(seen) for host in cause.hosts}
    for node in (node for node in seen.reachable if not seen.status_unknown(node.name)):
        for pod in (pod for pod in seen.pods_on(node, POLICY_CONTROLLER) if not pod["ready"]):
            what = f"the NetworkPolicy controller ({POLICY_CONTROLLER}) is not ready, so new pods may have no network"
            fix = Fix("fix the error in the pod's log or events", query(f"-n kube-system describe pod {pod['name']}"))
            yield Cause("pods.agent", (node.host,), what, (quote_pod(pod), node.pod_error(pod)), fix)
        for pod in seen.pods_on(node):
            if pod["app"] in AGENTS and not pod["ready"] and (node.host, pod["app"]) not in explained:
                line = node.pod_error(pod, AGENTS[pod["app"]][0])
                default = Fix("fix the error in the pod's log or events", container_log(AGENTS[pod["app"]][0]))
                fix = known_errors.fix_for(line, known_errors.CNI_AGENT, default)
                problem = node.cilium.get("problem", "") if pod["app"] == "cilium" else ""
                status = problem and node.quote("agent's status", problem)
                what = f"the CNI plugin's pod ({pod['app']}) is not ready"
                yield Cause("pods.agent", (node.host,), what, (quote_pod(pod), line, status), fix)


def sandbox(seen: Evidence) -> Iterator[Cause]:
    """The CNI plugin or the container runtime fails when a pod starts."""
    for node in (node for node in seen.reachable if node.member and not node.absent):
        stuck = [p for p in seen.pods_on(node) if re.search(r"Creat|Initializ|RunContainer", p.get("reason", ""))]
        if node.name in seen.pod_test.nodes and not stuck:
            continue  # test pods have started since; job.starting reports pods that stay stuck
        unhealthy = seen.unhealthy(node)
        within = RECENT_SECONDS if stuck else SANDBOX_SECONDS
        pods = tuple(map(quote_pod, stuck[:2]))
        # If all system pods are ready, their errors are over. CoreDNS causes some while the CNI plugin starts.
        # So are those of an earlier test, if this one has started its pods.
        over = f"{SYSTEM_POD}|{TEST_NAMESPACE}" if node.name in seen.pod_test.nodes else SYSTEM_POD
        about = _not_about(node, over) if "pods" in seen.cluster and not unhealthy else ""
        if line := _node_error(node, NETWORK_SIGNS, within, about):
            what = "pods are stuck in ContainerCreating because the CNI plugin cannot set up their network"
            text = "fix the error in the message: check the CNI plugin's log, and its files in /etc/cni/net.d"
            default = Fix(text, known_errors.CNI_FILES)
            fix = known_errors.fix_for(line, known_errors.SANDBOX, default)
            if known_errors.NO_ADDRESSES in line and (leaked := node.network.get("leaked_addresses")):
                what = "pods cannot start because addresses of pods that no longer exist fill the node's subnet"
                pods = (node.quote("host-local", f"{leaked} reserved addresses belong to no pod"), *pods)
                fix = Fix("release these addresses. Existing pods keep theirs", module("release_addresses", node.host))
            yield Cause("pods.sandbox", (node.host,), what, (line, *pods), fix, CERTAIN if stuck else LIKELY)
        elif unhealthy and (line := _node_error(node, START_SIGNS, within, SYSTEM_POD)):
            what = "the container runtime cannot start pods"
            default = Fix("fix the error in the message", journal(*node.runtime_units, "kubelet"))
            fix = known_errors.fix_for(line, (), default)
            yield Cause("pods.sandbox", (node.host,), what, (line, *pods), fix, LIKELY, "sandbox.runtime")


def _not_about(node: Node, pods: str) -> str:
    """A pattern for the other log lines. Some lines name only the sandbox, and others tell whose it is."""
    lines = [line for unit in ("kubelet", *node.runtime_units) for line in node.log(unit)]
    ids = {found for line in lines if re.search(pods, line) for found in SANDBOX_ID.findall(line)}
    return f"^(?!.*({'|'.join((pods, *ids))}))"


def _node_error(node: Node, signs: tuple[str, ...], within: float, about: str = "") -> str:
    units = ("kubelet", *node.runtime_units)
    return next(filter(None, (node.search(unit, *signs, within=within, about=about) for unit in units)), "")


def resolver(seen: Evidence) -> Iterator[Cause]:
    """The kubelet reads its resolvConf for every new pod (getHostDNSConfig in pkg/kubelet/network/dns)."""
    for node in (node for node in seen.reachable if node.joined):
        if lost := node.network.get("lost_resolver"):
            fix = Fix("restore it, or correct resolvConf in kubeops_kubelet_config", inspect("ls -l /etc/resolv.conf"))
            if lost["target"].startswith("/run/systemd/resolve/"):
                fix = Fix(
                    "start systemd-resolved, which writes that file",
                    shell("systemctl enable --now systemd-resolved"),
                    risk="CoreDNS exits on this node unless resolvectl dns then lists a server; if the service was "
                    "turned off on purpose, point the node and the kubelet at another file instead",
                    undo=shell("systemctl disable --now systemd-resolved"),
                )
            what = f"no pod can start, because the kubelet cannot read {lost['path']}"
            lines = (node.quote(lost["target"], "does not exist"), node.search("kubelet", lost["path"]))
            yield Cause("pods.sandbox", (node.host,), what, lines, fix, kind="sandbox.resolver")


def firewall(seen: Evidence) -> Iterator[Cause]:
    """Pod traffic fails, and the node has firewall rules that Kubernetes did not create.

    After the test with pods, rules_firewall.py has followed the failed packets, and the other rules are no suspects.
    """
    probes = list(_failed_pod_paths(seen).values())[:3]
    fix = f"allow traffic from the pod subnet in the firewall, and between nodes allow {_plugin_traffic(seen)}"
    for node in seen.reachable:
        rules = node.network.get("filters") or ()
        dns_down = any(not pod["ready"] for pod in seen.pods_on(node, "kube-dns"))
        rejected = node.search("coredns", "no route to host") if dns_down else ""
        if rules and ((probes and not seen.pod_test.nodes) or rejected):
            lines = (*(node.quote("firewall", rule) for rule in rules[:3]), rejected, *probes)
            yield Cause(
                "pods.firewall", (node.host,), "a firewall drops pod traffic", lines, Fix(fix, FIREWALL), LIKELY
            )


def routes(seen: Evidence) -> Iterator[Cause]:
    """A node lacks routes that other nodes have. The CNI plugin's pod writes them when it starts."""
    routed = {
        path["target"]
        for node in seen.reachable
        for path in seen.paths.get(node.host, ())
        if path.get("routed") and not path["target"].endswith(f" on {node.name}")  # its own node always has a route
    }
    for node in seen.reachable:
        failed = (path for path in seen.paths.get(node.host, ()) if is_unanswered(path) and path["target"] in routed)
        lost = [path for path in failed if path.get("routed") is False]
        agents = [pod for pod in seen.pods_on(node) if pod["app"] in AGENTS and pod["ready"]]
        if lost and agents:
            restart = kubectl(f"-n {agents[0]['namespace']} delete pod {agents[0]['name']}")
            text = f"restart its {agents[0]['app']} pod, which writes the routes again. Check whether a network "
            text += "manager on the node removes them"
            line = node.quote("routes", f"none to {lost[0]['target']}, but other nodes have one")
            what = "the node has lost its routes to the pods of other nodes"
            lines = (line, quote_path(node.host, lost[0]))
            yield Cause("pods.routes", (node.host,), what, lines, Fix(text, restart), LIKELY)


def mtu(seen: Evidence) -> Iterator[Cause]:
    """Small packets arrive, but large ones do not."""
    failed = [quote_path(host, path) for host, path in seen.failed_paths("large_packets")]
    if not failed or _failed_pod_paths(seen):
        return
    what = "the pod network's MTU is too large, so large packets are dropped"
    for node in seen.reachable:
        sizes = node.network.get("mtus") or {}
        tunnels = [name for name in sizes if name.startswith(TUNNELS)]
        smallest = min((size for name, size in sizes.items() if name.startswith(("e", "bond", "host"))), default=0)
        limit = smallest - (VXLAN_BYTES if tunnels else 0)
        too_large = [f"{name} {sizes[name]}" for name in (*tunnels, *BRIDGES) if sizes.get(name, 0) > limit]
        if smallest and too_large:
            line = node.quote("MTU", f"{', '.join(too_large)}; the node network has {smallest}")
            fix = f"set the CNI plugin's MTU to {limit} or less, then restart its pods"
            yield Cause("pods.mtu", (node.host,), what, (line, *failed[:2]), Fix(fix, LINKS))
            return
    fix = "find the smallest MTU between the nodes (tracepath), and lower the CNI plugin's MTU to fit it"
    yield Cause("pods.mtu", (CLUSTER,), what, tuple(failed[:3]), Fix(fix, LINKS), LIKELY)


def proxy_replacement(seen: Evidence) -> str:
    """What implements Services instead of kube-proxy; empty if the cluster should have kube-proxy."""
    if seen.pods(PROXY):
        return ""
    return next(filter(seen.pods, PROXY_REPLACEMENTS), "" if seen.wants_kube_proxy else "the CNI plugin")


def service_proxy(seen: Evidence) -> Iterator[Cause]:
    """Service addresses do not work: kube-proxy or its replacement is missing or failing."""
    replacement, no_pod_paths = proxy_replacement(seen), _failed_pod_paths(seen)
    faults = (seen.cluster.get("job") or {}).get("objects") or ()
    leads_to_dns = all((fault["kind"], fault["area"]) != ("Service", "coredns") for fault in faults)
    for node, found in seen.registered():
        # A Service without ready pods refuses connections by design.
        kinds = SERVICE_PATHS if leads_to_dns and seen.path_works(node.host, "dns_pod") else SERVICE_PATHS[1:]
        failed = [path for path in seen.paths.get(node.host, ()) if path["kind"] in kinds and is_unanswered(path)]
        probes = [quote_path(node.host, path) for path in failed[:2]]
        proxies = seen.pods_on(node, PROXY)
        down = [quote_pod(pod) for pod in proxies if not pod["ready"]]
        if failed and not (proxies or replacement) and "pods" in seen.cluster:
            down = [f"Node {node.name} has no {PROXY} pod"]
        only_services = failed and found["ready"] and node.host not in no_pod_paths
        if seen.status_unknown(node.name) or not (down or only_services):
            continue
        what = "Service addresses (ClusterIPs) are unreachable from this node or its pods"
        if replacement:
            text = f"{replacement} implements Services in this cluster: check its status and its log on this node"
            fix = Fix(text, SYSTEM_PODS)
            logged = node.last_error(AGENTS[replacement][0]) if replacement in AGENTS else ""
            yield Cause("pods.services", (node.host,), what, (*probes, logged), fix, LIKELY)
            continue
        logged = node.last_error(PROXY)
        default = Fix(f"check the log of {PROXY} on this node, and restart its pod", container_log(PROXY))
        if down and not proxies:
            text = "check the node selector, tolerations and events of its DaemonSet"
            default = Fix(text, query(f"-n kube-system describe daemonset {PROXY}"))
        if down and not seen.pods(PROXY) and seen.pods("calico-node"):
            text = f"if Calico's eBPF mode replaces {PROXY}, check the log of calico-node. Otherwise {default.text}"
            default = Fix(text, default.command)
        fix = known_errors.fix_for(logged, (), default)
        if down:
            what = f"{PROXY} is missing or not ready, so Services do not work on this node"
            yield Cause("pods.kube_proxy", (node.host,), what, (*down, logged, *probes), fix, kind="proxy.down")
        else:
            yield Cause("pods.kube_proxy", (node.host,), what, (*probes, logged), fix, LIKELY)


def unreachable(seen: Evidence) -> Iterator[Cause]:
    """Pod addresses are unreachable for a reason that no other rule knows."""
    fix = f"check the CNI plugin's log, and make sure that the network between nodes allows {_plugin_traffic(seen)}"
    for host, line in _failed_pod_paths(seen).items():
        yield Cause(
            "pods.unreachable", (host,), "the node cannot reach CoreDNS pods", (line,), Fix(fix, FIREWALL), POSSIBLE
        )


def endpoints(seen: Evidence) -> Iterator[Cause]:
    """Services without ready endpoints. Those of webhooks and aggregated APIs have findings that say more."""
    extensions = (*(seen.cluster.get("webhooks") or ()), *(seen.cluster.get("aggregated_apis") or ()))
    named = {extension["service"] for extension in extensions}
    if not any(pod.get("ready") for pod in seen.pods("kube-dns")):
        named.add("kube-system/kube-dns")
    for service in (
        candidate for candidate in seen.cluster.get("idle_services") or () if candidate["name"] not in named
    ):
        name, namespace = service["name"], service["name"].partition("/")[0]
        why, lines = "its pods are not ready", service["pods"]
        fix = Fix("read the events of these pods", query(f"-n {namespace} describe pods -l {service['selector']}"))
        if service.get("failure"):
            why, lines = "its pods cannot be created", [service["failure"]]
            fix = Fix("fix the error in the message", query(f"-n {namespace} get events"))
        elif not lines:
            why, lines = "no pod matches its selector", [f"Service {name}: selector {service['selector']}"]
            fix = Fix(
                "correct the Service's selector or the pods' labels", query(f"-n {namespace} get pods --show-labels")
            )
        yield Cause(
            "pods.endpoints", (CLUSTER,), f"the Service {name} has no endpoints: {why}", tuple(lines), fix, LIKELY
        )


def lacking(seen: Evidence) -> Iterator[Cause]:
    """A workload has lacked pods for minutes. Nothing shows whether its settings or the cluster's limits are wrong."""
    for row in seen.cluster.get("lacking") or ():
        namespace, (kind, name) = row["namespace"], row["workload"].split()
        source = "scheduler" if row["pod"] else "controller"
        shown = [f"-n {namespace} describe {'pod' if row['pod'] else kind.lower()} {row['pod'] or name}"]
        text = f"fix what the {source} reports"
        if row["defaults"]:
            text = (
                f"a LimitRange in {namespace} has set the pods' resources. If they do not fit, correct it, and delete "
            )
            text += "the pending pods. Otherwise fix what the scheduler reports"
            shown.append(f"-n {namespace} describe limitranges")
        what = f"a workload has lacked pods for minutes: the {kind} {namespace}/{name} lacks {row['pods']}"
        lines = (f"{source}: {row['reason']}", row["defaults"])
        yield Cause("pods.lacking", (CLUSTER,), what, lines, Fix(text, query(*shown)), LIKELY)
