# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports every unhealthy observation, so that a fault without a rule is still shown (pure).

rank.py drops the observations that another finding explains.
"""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.paths import MANIFESTS
from ....module_utils._etcd.alarms import FULL
from . import known_errors, rules_etcd
from .model import (
    API_SERVER,
    CLUSTER,
    COMPONENTS,
    ETCD,
    NOT_STARTED,
    POSSIBLE,
    Cause,
    Evidence,
    quote_path,
    quote_peer,
    quote_pod,
)
from .remedy import CERTIFICATES, FIREWALL, RESUME, SYSTEM_PODS, Fix, check, container_log, journal, query, shell
from .rules_api import BALANCER_UNITS
from .rules_join import unjoined
from .rules_kubelet import LINK

# The sections of node_facts that the rules depend on.
FACTS = ("disk", "runtime", "services", "kubernetes")


def observations(seen: Evidence) -> Iterator[Cause]:
    """Everything but the network probes."""
    for subject in (_etcd, _control_planes, _nodes, _services, _certificates, _pods, _not_inspected):
        yield from subject(seen)


def _finding(subject: str, host: str, what: str, fix: Fix, *evidence: str) -> Cause:
    return Cause(f"unhealthy.{subject}", (host,), what, evidence, fix, POSSIBLE)


def _etcd(seen: Evidence) -> Iterator[Cause]:
    states = [(node, node.etcd) for node in seen.control_planes]
    down = {node.name for node, state in states if state.get("error")}
    answers = {
        (entry["name"] or entry["id"], entry["works"]) for __, state in states for entry in state.get("members") or ()
    }
    # A member that has answered one host was only slow for the other. rules_start reports blocked ports.
    down.update(name for name, __ in answers if (name, True) not in answers)
    for node, state in states:
        for member, alarm in state.get("alarms") or ():
            if alarm != FULL:
                fix = Fix("take a backup with backup_etcd, then read the member's log", rules_etcd.MEMBER_LOG)
                line = node.quote(ETCD, f"member {member}")
                yield _finding("etcd_alarm", CLUSTER, f"etcd has raised the alarm {alarm}", fix, line)
    for name in sorted(down):
        host = seen.by_name.get(name)
        lines = (rules_etcd.why_down(host), host.last_error(ETCD)) if host else (f"member {name} is not responding",)
        log = rules_etcd.MEMBER_LOG if host else check("check_cluster")
        fix = known_errors.fix_for(" ".join(lines), (), Fix("check the member's log, and TCP ports 2379 and 2380", log))
        yield _finding("etcd", host.host if host else name, "an etcd member is unhealthy", fix, *lines)


def _control_planes(seen: Evidence) -> Iterator[Cause]:
    new = {node.host for node in unjoined(seen)}
    for node in (node for node in seen.control_planes if not node.absent and node.host not in new):
        known = "components" in node.kubernetes
        for name in (name for name in COMPONENTS[1:] if known and not node.has_manifest(name)):
            line = node.quote(MANIFESTS, f"{name}.yaml is missing")
            fix = Fix("restore the file, or run create_cluster", RESUME)
            yield _finding("control_plane", node.host, f"{name} has no static pod manifest", fix, line)
        for name in filter(node.not_started, COMPONENTS[1:]):
            fix = Fix(f"check {MANIFESTS}/{name}.yaml and the kubelet's staticPodPath", journal("kubelet"))
            evidence = (node.quote(name, NOT_STARTED), node.search("kubelet", name))
            yield _finding("control_plane", node.host, f"{name} is not running", fix, *evidence)
        if not node.api_ready and node.has_manifest(API_SERVER) and not node.not_started(API_SERVER):
            state = node.quote(API_SERVER, node.cluster.get("seen") or "/readyz fails")
            lines = (state, node.last_error(API_SERVER) or node.last_error("kubelet"), node.last_error(ETCD))
            default = Fix("read the logs of kube-apiserver and etcd", container_log(API_SERVER), rules_etcd.MEMBER_LOG)
            fix = known_errors.fix_for(" ".join(lines), (), default)
            yield _finding("control_plane", node.host, "the API server is not ready", fix, *lines)


def _nodes(seen: Evidence) -> Iterator[Cause]:
    new = {node.host for node in unjoined(seen)}
    for node in (node for node in seen.reachable if node.member and node.kubernetes and node.host not in new):
        if node.joined and seen.node_objects and node.name not in seen.node_objects:
            fix = Fix("if the Node has another name, set kubeops_node_name", query("get nodes -o wide"))
            lines = (f"the cluster has no Node {node.name}", node.last_error("kubelet"))
            yield _finding("node", node.host, "the host has joined, but is not registered as a Node", fix, *lines)
        elif not node.joined and not node.kubeadm_failure and (not node.absent or node.name in seen.node_objects):
            found = [node.quote("on disk", text) for text in node.kubernetes.get("evidence") or ("no kubeadm files",)]
            fix = Fix("a dry run shows what is missing and how to complete it", check("create_cluster", "--check"))
            yield _finding("node", node.host, "the node's kubeadm setup is incomplete", fix, *found)
    # Windows workers, hosts outside --limit, and Nodes that are not in the inventory.
    for name, state in seen.node_objects.items():
        reasons = [*state.get("pressures", ()), *(() if state.get("ready", True) else (state["reason"],))]
        if reasons and name not in seen.by_name:
            what = "the Node is unhealthy, and its host was not inspected"
            fix = Fix("read its conditions, and the kubelet's log on the host", query(f"describe node {name}"))
            yield _finding("node", name, what, fix, *(f"Node {name}: {reason}" for reason in reasons))


def _services(seen: Evidence) -> Iterator[Cause]:
    for node in seen.reachable:
        for unit in filter(node.stopped, BALANCER_UNITS):
            lines = (node.quote(f"service {unit}", "enabled, but not running"), node.last_error(unit))
            fix = Fix("start it, and check its journal for why it stopped", shell(f"systemctl start {unit}"))
            yield _finding("service", node.host, f"{unit} is not running", fix, *lines)


def _certificates(seen: Evidence) -> Iterator[Cause]:
    new = {node.host for node in unjoined(seen)}
    for node in (node for node in seen.reachable if node.host not in new):
        lines = [
            node.quote(row["path"], row["reason"])
            for row in node.observed.get("certificates") or ()
            if row.get("problem") != "manifest_missing"  # reported with its component
            and row["verdict"] != "expired"
            and not (LINK in row["path"] and row["verdict"] == "broken")
        ]
        if lines:
            what = "certificates are invalid or about to expire"
            yield _finding(
                "certificate",
                node.host,
                what,
                Fix("run check_certificates for details and fixes", CERTIFICATES),
                *lines,
            )


def _pods(seen: Evidence) -> Iterator[Cause]:
    for pod in seen.cluster.get("pods") or ():
        if pod.get("ready", True) or seen.status_unknown(pod["node"]):
            continue
        node = seen.by_name.get(pod["node"])
        if node and pod["app"] in set(node.survey.get("components", ())) - set(node.survey.get("failing", ())):
            continue  # the component itself says that it works, and its pod's status lags behind
        if node and not node.unreachable and "Image" in pod["reason"]:
            continue  # rules_start.py reports it
        logged = node.pod_error(pod) or node.search("kubelet", pod.get("name") or pod["app"]) if node else ""
        what = f"system pods are not ready ({pod['app']})" if pod["app"] else "system pods are not ready"
        fix = known_errors.fix_for(logged, (), Fix("read the events and logs of these pods", SYSTEM_PODS))
        host = node.host if node else pod["node"] or CLUSTER
        yield _finding("pod", host, what, fix, quote_pod({"name": pod["app"], **pod}), logged)


def _not_inspected(seen: Evidence) -> Iterator[Cause]:
    """What could not be read is not known to be healthy."""
    for node in (node for node in seen.reachable if not node.absent):
        facts = {name: note for name, note in (node.facts.get("notes") or {}).items() if name in FACTS}
        notes = {**(node.observed.get("notes") or {}), **facts, **(node.cluster.get("notes") or {})}
        if notes:
            lines = [node.quote(name, note) for name, note in notes.items()]
            fix = Fix("fix these errors, then run diagnose_cluster again", check("diagnose_cluster"))
            yield _finding("not_inspected", node.host, "some checks could not be run", fix, *lines)


def failed_probes(seen: Evidence) -> Iterator[Cause]:
    """Failed connections and DNS queries."""
    for node in seen.reachable:
        lines = [quote_peer(node, peer) for peer in node.observed.get("peers") or () if peer["result"] != "open"]
        lines += [quote_path(node.host, path) for path in seen.paths.get(node.host, ()) if path["seen"]]
        if lines:
            fix = Fix("check that the targets are running, and the firewalls and routes in between", FIREWALL)
            yield _finding("network", node.host, "network probes failed", fix, *lines)
