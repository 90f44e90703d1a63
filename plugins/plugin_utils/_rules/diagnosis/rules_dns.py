# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""CoreDNS is pending or failing, or names do not resolve (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from ....module_utils._core.ip import as_address
from ....module_utils._health.diagnosis.model import SystemPod
from ..commands import kubectl_on_node
from . import known_errors
from .model import CLUSTER, LIKELY, Cause, Evidence, is_unanswered, quote_path, quote_pod
from .remedy import Command, Fix, kubectl, query

DNS, CONTAINER = "kube-dns", "coredns"
LOOPBACK = ("127.", "::1")
COREFILE = query("-n kube-system get configmap coredns -o yaml")
LOOP_SIGN = "plugin/loop"
# A pod in these states has no container yet, so a log on its node belongs to another pod.
BEFORE_START = ("ContainerCreating", "PodInitializing", "phase Pending")


def _fails(pod: SystemPod) -> bool:
    """Whether the pod has started, but is not ready."""
    return not pod["ready"] and not any(state in pod["reason"] for state in BEFORE_START)


def loop(seen: Evidence) -> Iterator[Cause]:
    """CoreDNS forwards queries to itself, usually because the node's resolver is a loopback address."""
    for node in seen.reachable:
        line = node.search(CONTAINER, LOOP_SIGN)
        pods = seen.pods_on(node, DNS)
        # The log of a pod that has moved to another node stays behind for a while.
        if line and (any(map(_fails, pods)) or (node.exited(CONTAINER) and not seen.pods(DNS))):
            local = [server for server in node.network.get("nameservers") or () if server.startswith(LOOPBACK)]
            servers = node.quote("nameservers for pods", ", ".join(local)) if local else ""
            fix = (
                "set resolvConf in kubeops_kubelet_config to a file with the upstream nameservers (with "
                "systemd-resolved: /run/systemd/resolve/resolv.conf), or correct forward in the ConfigMap coredns"
            )
            what = "CoreDNS is crash looping because it forwards queries to itself"
            # The Corefile is also that of the pods that work.
            proven = local and all(map(_fails, seen.pods(DNS)))
            yield Cause(
                "dns.loop", (node.host,), what, (line, servers), _bypass(seen) if proven else Fix(fix, COREFILE)
            )


def _bypass(seen: Evidence) -> Fix:
    """Forward to the servers behind the nodes' stub resolvers. Without any, serve at least the cluster's names."""
    named = (
        server
        for node in seen.reachable
        for server in (*node.network.get("upstreams", ()), *node.network.get("nameservers", ()))
    )
    servers = [server for server in dict.fromkeys(named) if as_address(server) and not server.startswith(LOOPBACK)][:3]
    # Nothing is in the zone invalid (RFC 6761).
    old, new = (
        "forward . /etc/resolv.conf",
        f"forward . {' '.join(servers)}" if servers else "forward invalid. /etc/resolv.conf",
    )

    def edit(before: str, after: str) -> Command:
        script = shlex.quote(f"s#{before}#{after}#")
        replace = f"{kubectl_on_node(seen.access.api_url)} replace -f -"
        return kubectl(
            f"{COREFILE.words[0]} | sed {script} | {replace}", f"-n kube-system delete pods -l k8s-app={DNS}"
        )

    text = f"let CoreDNS ask {', '.join(servers)}" if servers else "stop CoreDNS from forwarding"
    text += ". Then put your DNS servers in kubeops_dns_upstreams, and run create_cluster"
    risk = (
        "CoreDNS no longer follows the nodes' resolv.conf" if servers else "pods resolve no names outside the cluster"
    )
    return Fix(text, edit(old, new), risk=risk, undo=edit(new, old))


def unscheduled(seen: Evidence) -> Iterator[Cause]:
    """The scheduler finds no node for CoreDNS. A missing pod network is reported by rules_kubelet."""
    pending, nodes = [pod for pod in seen.pods(DNS) if pod["unscheduled"]], seen.node_objects
    if not pending or (nodes and not any(node.get("ready", True) for node in nodes.values())):
        return
    taints = [f"Node {name}: {', '.join(node['taints'])}" for name, node in nodes.items() if node["taints"]]
    cordoned = [f"Node {name}: cordoned" for name, node in nodes.items() if node["unschedulable"]]
    fix = "remove unwanted taints (kubeops_node_taints, or kubectl taint node NAME KEY-), and uncordon nodes"
    if "Insufficient" in pending[0]["unscheduled"] or "Too many pods" in pending[0]["unscheduled"]:
        fix = "free the resource that the scheduler names, or add a node"
    lines = (quote_pod(pending[0]), *cordoned[:2], *taints[:3])
    yield Cause(
        "dns.taints", (CLUSTER,), "CoreDNS cannot be scheduled on any node", lines, Fix(fix, query("describe nodes"))
    )


def failing(seen: Evidence) -> Iterator[Cause]:
    """CoreDNS has started, but exits or does not become ready."""
    for node in seen.reachable:
        pods = [pod for pod in seen.pods_on(node, DNS) if _fails(pod)]
        if not pods or not node.container(CONTAINER) or seen.status_unknown(node.name):
            continue
        if not node.search(CONTAINER, LOOP_SIGN):
            line = node.last_error(CONTAINER)
            what = "CoreDNS is crash looping" if node.exited(CONTAINER) else "CoreDNS is running, but not ready"
            default = Fix("check its log and events", query(f"-n kube-system describe pods -l k8s-app={DNS}"))
            fix = known_errors.fix_for(line, known_errors.COREDNS, default)
            yield Cause("dns.failing", (node.host,), what, (line, quote_pod(pods[0])), fix, LIKELY)


def wrong_answers(seen: Evidence) -> Iterator[Cause]:
    """CoreDNS is reachable, but does not know the Service kubernetes."""
    wrong = [(host, path) for host, path in seen.failed_paths("dns_pod") if not is_unanswered(path)]
    if not wrong:
        return
    answers = ", ".join(sorted({path["seen"] for __, path in wrong}))
    text = (
        "correct the Corefile with kubectl -n kube-system edit configmap coredns. Its plugin kubernetes must serve the "
        "cluster's DNS domain, and no template, rewrite or other server block may take those names. "
        "Then restart CoreDNS"
    )
    fix = Fix(text, COREFILE)
    if any(seen.path_works(host, "dns_pod") for host in seen.paths):
        text = "its pods answer differently, so some have another Corefile, or cannot watch the API. Read their logs"
        fix = Fix(text, query(f"-n kube-system logs -l k8s-app={DNS} --prefix", *COREFILE.words))
    lines = tuple({path["target"]: quote_path(host, path) for host, path in wrong}.values())
    what = f"CoreDNS is reachable, but answers {answers} for the cluster's names"
    yield Cause("dns.answers", (CLUSTER,), what, lines, fix, LIKELY)


def isolated(seen: Evidence) -> Iterator[Cause]:
    """Pods reach each other, but not CoreDNS, which a NetworkPolicy selects."""
    policies = (seen.cluster.get("targets") or {}).get("dns_policies")
    lost = [(host, path) for host, path in seen.unanswered_paths("dns_pod") if path["source"].startswith("pod ")]
    if policies and lost and not seen.failed_paths("test_pod"):
        text = "add a NetworkPolicy that lets all namespaces reach the CoreDNS pods at UDP and TCP port 53"
        fix = Fix(text, query(f"-n {policies[0].partition('/')[0]} describe networkpolicies"))
        lines = (f"NetworkPolicies that select CoreDNS: {', '.join(policies)}", quote_path(*lost[0]))
        yield Cause("dns.policy", (CLUSTER,), "a NetworkPolicy keeps pods from reaching CoreDNS", lines, fix, LIKELY)


def missing(seen: Evidence) -> Iterator[Cause]:
    """The DNS Service exists, but has no pods."""
    targets = seen.cluster.get("targets") or {}
    if targets.get("dns_address") and "pods" in seen.cluster and not seen.pods(DNS):
        line = "no pod in kube-system has the label k8s-app=kube-dns"
        fix = Fix(
            "scale its Deployment up",
            kubectl("-n kube-system scale deployment coredns --current-replicas=0 --replicas=2"),
        )
        yield Cause("dns.missing", (CLUSTER,), "CoreDNS has no pods, so cluster DNS does not work", (line,), fix)
