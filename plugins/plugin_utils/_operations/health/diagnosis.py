# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of diagnose_cluster: collect evidence, probe the network, and rank the causes."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from typing import TYPE_CHECKING, Any, TypedDict, cast

from ....module_utils._core import clock
from ....module_utils._core.finding import some
from ....module_utils._core.ip import bracket
from ....module_utils._etcd import access
from ....module_utils._health.diagnosis import parts
from ....module_utils._network.load_balancer.model import LOOPBACK
from ....module_utils._operations.repair.model import API_SERVER, CONTROLLER_MANAGER, KUBELET, RUNTIME, SCHEDULER
from ..._inventory.cluster_nodes import cluster_nodes
from ..._rules.diagnosis import located, migrating, rank
from ..._rules.diagnosis.cilium import rules as cilium
from ..._rules.diagnosis.model import ENDPOINT, Evidence, NetworkObjects, Node
from ..._run import commands, migration, observed
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import NO_RESULTS, PerHost, Registered, Result
from ..._run.output_path import as_json
from ..._run.run_result import reported
from ..._run.step import Steps, on_demand, procedure
from ..._run.vault import Vault
from ..create.cluster import node_name, test_paths
from ..etcd import etcd
from . import pod_test

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Kubernetes

OWN_PREFIX = "diagnose_cluster_"
# Somebody is waiting for the result. With the evidence before it, a stall is longer than an election of a new leader.
POD_LIMITS = {"timeout": 30, "stall": 12}
INLINE_VARIABLES = "Add this run's -e options to these commands. They are not repeated, because they can be secret."


class Tested(TypedDict):
    """unexplained: the hosts whose test pods have failed, if the evidence from before their start does not say why."""

    unexplained: list[str]


class Substitute(TypedDict):
    """host: empty if none is needed."""

    host: str


class Diagnosis(TypedDict):
    """written: the content of each file, by path."""

    ansible_stats: dict[str, Any]
    causes: list[dict[str, Any]]
    written: dict[str, str]
    shown: list[str]


def evidence(host: Host, *, collected: PerHost = NO_RESULTS) -> dict[str, Any]:
    """Options of node_evidence. collected: an earlier result, which shows the hosts that cannot read the cluster."""
    in_run = [name for name in host.group("control_plane") if name in host["ansible_play_hosts"]]
    before = in_run[: in_run.index(host.name)] if host.name in in_run else []
    able = [name for name in before if not collected[name] or "nodes" in _api(collected[name])]
    earlier = cluster_nodes(able, host.hostvars)
    return {
        "peers": list(_peers(host)),
        "reference_time": clock.now().timestamp(),
        "endpoint": str(host.get("kubeops_endpoint") or ""),
        "watch": not _watch_has_lasted(collected[host.name]),
        "earlier": [f"https://{bracket(node['address'])}:{host.setting('kubeops_api_port')}" for node in earlier],
        **({"group": group(host)} if group(host) else {}),
    }


def _watch_has_lasted(answer: Result) -> bool:
    return _observed(answer).get("cut_watch") == ""


def substitute(host: Host, *, collected: PerHost) -> Substitute:
    """Who reads the whole cluster instead of a node whose API server works, but that has returned nothing."""
    working = [name for name in host.group("control_plane") if "nodes" in _api(collected[name])]
    return {"host": working[0] if working and not _is_whole(_cluster(host, collected)) else ""}


def _is_whole(reported_by_api: parts.Cluster) -> bool:
    return reported_by_api.get("whole", True)


def group(host: Host) -> str:
    """The group that makes the host a Kubernetes node; empty for a dedicated etcd host."""
    return next((name for name in ("control_plane", "workers") if host.name in host.group(name)), "")


def _peers(host: Host) -> Iterator[dict[str, Any]]:
    """The endpoint, the other API servers and, from a stacked etcd member, the other members."""
    address, _colon, port = str(host.get("kubeops_endpoint") or "").rpartition(":")
    is_node = host.name in host.group("control_plane") or host.name in host.group("workers")
    if address and port.isdigit() and (is_node or address != LOOPBACK):
        yield {"host": ENDPOINT, "address": address.strip("[]"), "ports": [int(port)]}
    control_planes = host.group("control_plane")
    stacked = host.name in control_planes and etcd.stacked(host)
    ports = [int(host.setting("kubeops_api_port")), *(access.PORTS if stacked else ())]
    for node in cluster_nodes(control_planes, host.hostvars):
        if node["host"] != host.name:
            yield {"host": node["host"], "address": node["address"], "ports": ports}


def start_pods(
    control_planes: ControlPlanes, host: Host, options: Mapping[str, Any], *, collected: PerHost, started: PerHost
) -> dict[str, Any]:
    """Start the test pods through an API server that has worked a moment ago, so that nothing waits for the others.

    options: after_outage; and again, if the pods of started are still there.
    """
    working = (name for name in host.group("control_plane") if "nodes" in _api(collected[name]))
    api_host = next(working, "")
    skipped = "" if api_host else "no control plane node of this run has an API server that works"
    if api_host and not options.get("after_outage"):
        skipped = _obstacle(host, collected)
    # A Node stays Ready for most of a minute after its kubelet has stopped.
    down = [name for name in host["ansible_play_hosts"] if not _runs_pods(host, name, collected[name])]
    down += cilium.without_new_pods(gathered(host, collected, NO_RESULTS))
    given = {
        **options,
        "without": down,
        "limits": POD_LIMITS,
        "earlier": started[host.name] if options["again"] else {},
    }
    return pod_test.start(control_planes, host, given, skipped=skipped, api_host=api_host)


def _obstacle(host: Host, collected: PerHost) -> str:
    """Why it is no use to wait for test pods; empty if they may start."""
    evidence = [_observed(collected[name]) for name in host.group("control_plane")]
    stale = {
        lease["name"] for node in evidence for lease in ((node.get("cluster") or {}).get("job") or {}).get("leases", ())
    }
    for name in (CONTROLLER_MANAGER, SCHEDULER):
        if name in stale or all(name in (node.get("survey") or {}).get("failing", ()) for node in evidence):
            return f"no {name} works"
    seen = gathered(host, collected, NO_RESULTS)
    peers = (peer for node in seen.reachable for peer in node.observed.get("peers") or ())
    reached = [peer["result"] == "open" for peer in peers if peer["host"] == ENDPOINT]
    if reached and not any(reached):
        return "no host reaches the control plane endpoint"
    # A standby looks healthy with a flag that ends each leader.
    exits = any(node.crashed(CONTROLLER_MANAGER) for node in seen.control_planes)
    return f"no {CONTROLLER_MANAGER} stays the leader" if exits and seen.cluster.get("steady_leader") == "" else ""


def after_test(host: Host, *, started: Result, collected: PerHost, probed: PerHost) -> Tested:
    """The hosts that may have logged something new."""
    failed = (started.get("without_pods") or {}).get("failed")
    causes = rank.ranked(gathered(host, collected, probed)) if failed else ()
    return {"unexplained": [name for cause in causes if cause.kind == f"test.{located.START}" for name in cause.hosts]}


def _runs_pods(host: Host, name: str, answer: Result) -> bool:
    """False only for a host that gets a finding of its own. A kubelet beside an API server uses only that one."""
    failing = (_observed(answer).get("survey") or {}).get("failing") or ()
    has_api = _api(answer).get("ready", name not in host.group("control_plane") or API_SERVER not in failing)
    return "evidence" in answer and {KUBELET, RUNTIME}.isdisjoint(failing) and has_api


def paths(
    host: Host, *, collected: PerHost, started: PerHost = NO_RESULTS, after_outage: bool = False
) -> dict[str, Any] | None:
    """Options of node_paths; None if no API server has reported the targets."""
    reported_by_api = _cluster(host, collected)
    found = path_options(host, reported_by_api.get("targets"), reported_by_api.get("nodes") or (), collected)
    suspects = (block["source"] for block in (reported_by_api.get("cilium") or {}).get("blocks", ()))
    if found and (own := {pod["name"]: pod for pod in suspects if pod and pod["node"] == node_name(host)}):
        found["restricted_pods"] = list(own.values())
    if found and after_outage:
        found["patience"] = pod_test.patience(started[host.name])
    return with_test_pods(host, found, started[host.name])


def with_test_pods(host: Host, options: Mapping[str, Any] | None, started: Result) -> dict[str, Any] | None:
    """Add the test pods to options of node_paths. CoreDNS pods are probed even if their Service has lost them."""
    if options is None:
        return None
    added = test_paths(host, started)
    return {
        **options,
        **added,
        "dns_name": options["dns_name"],
        "dns_pods": added.get("dns_pods") or options["dns_pods"],
    }


def path_options(
    host: Host, targets: Mapping[str, Any] | None, nodes: Collection[str], collected: PerHost = NO_RESULTS
) -> dict[str, Any] | None:
    """Options of node_paths for these targets; None for a host that has not joined and so cannot reach pods."""
    if not targets or node_name(host) not in nodes:
        return None
    return {
        **{name: targets[name] for name in ("dns_address", "dns_pods", "api_address")},
        "dns_name": f"kubernetes.default.svc.{_dns_domain(host, collected)}",
        "endpoint": str(host.get("kubeops_endpoint") or ""),
        "pod": targets["sources"].get(node_name(host)),
    }


def _dns_domain(host: Host, collected: PerHost) -> str:
    """The domain in the inventory, or else the one that a control plane node's kubelet has."""
    if host.get("kubeops_dns_domain"):
        return str(host["kubeops_dns_domain"])
    nodes = (_kubernetes(collected[name]) for name in host.group("control_plane"))
    return next(filter(None, (node.get("made_with", {}).get("dns_domain") for node in nodes)), "cluster.local")


def _observed(answer: Result) -> parts.Observed:
    found: parts.Observed = answer.get("evidence") or {}
    return found


def _kubernetes(answer: Result) -> Kubernetes:
    return (_observed(answer).get("facts") or {}).get("kubernetes") or {}


def _api(answer: Result) -> parts.Cluster:
    return _observed(answer).get("cluster") or {}


def _cluster(host: Host, collected: PerHost) -> parts.Cluster:
    """The cluster state from the API server that has read it."""
    reported_by_api = (_api(collected[name]) for name in host.group("control_plane"))
    return max((found for found in reported_by_api if "nodes" in found), key=_is_whole, default=parts.Cluster())


def _unreachable(answer: Mapping[str, Any]) -> str:
    """Why a host returned no evidence; empty if it did."""
    return "" if "evidence" in answer else " ".join(str(answer.get("msg") or "no response").split())


def _with_probe_error(answer: Result, result: Result) -> parts.Observed:
    """The host's evidence, with a note if node_paths failed there."""
    found = _observed(answer)
    if "paths" in result or result.get("skipped") or not result.get("msg"):
        return found
    return {**found, "notes": {**(found.get("notes") or {}), "network probes": " ".join(str(result["msg"]).split())}}


def _load_balancer(host: Host) -> str:
    """The kind of load balancer; empty if the inventory has only the default, and no hosts or address for it."""
    if host.get("kubeops_load_balancer") or host.get("kubeops_vip") or host.group("load_balancers"):
        return str(host.setting("kubeops_load_balancer"))
    return ""


def _by_kubespray(collected: PerHost, names: Collection[str]) -> bool:
    return any(_kubernetes(collected[name]).get("kubespray") for name in names)


def _for_commands(host: Host) -> dict[str, Any]:
    """The variables that printed commands repeat or extend, from the hosts that use them."""
    members, first = host.group("etcd"), host.hostvars[next(iter(host.group("control_plane")), host.name)]
    given = {name: first.get(name) for name in ("kubeops_addons", "kubeops_etcd_extra_args", "kubeops_package_source")}
    vault, mappings = (
        Vault(host),
        {"kubeops_etcd_extra_args": given["kubeops_etcd_extra_args"], "etcd_settings": members},
    )
    return {
        "encrypted": [name for name, used in mappings.items() if used and name in vault],
        "kubeops_cluster_name": host.setting("kubeops_cluster_name"),
        **{name: value for name, value in given.items() if value is not None},
        **({"etcd_settings": host.hostvars[members[0]].get("etcd_settings") or {}} if members else {}),
    }


def _cni_is_kept(host: Host) -> bool:
    """Whether kubeops_cni is the cluster's value, because the inventory has none."""
    return "kubeops_cni" in (host.live.get("kept") or {}).get(host.name, {})


def _hosts(host: Host) -> tuple[list[str], list[str]]:
    """Those of the run, and those that --limit has left out."""
    inventory = unique(host.group("control_plane"), host.group("workers"), host.group("etcd"))
    in_run = set(host["ansible_play_hosts_all"])
    return [name for name in inventory if name in in_run], [name for name in inventory if name not in in_run]


def left_out(host: Host) -> list[str]:
    """A line about --limit, if it has left hosts out."""
    skipped = _hosts(host)[1]
    return [f"Not inspected because of --limit: {some(skipped)}."] if skipped else []


def gathered(host: Host, collected: PerHost, probed: PerHost, compared: PerHost = NO_RESULTS) -> Evidence:
    """The results of node_evidence, node_paths and node_repair, as the rules take them."""
    hosts, skipped = _hosts(host)
    output = host.get("diagnose_cluster_kubeadm_output")
    kubeadm_output = host.read(output) if output else ""
    known = {node["host"]: node for node in cluster_nodes(hosts, host.hostvars)}
    probes = {name: probed[name].get("paths") or () for name in hosts}
    return Evidence(
        nodes=[
            Node(
                host=name,
                name=known[name]["name"],
                address=known[name]["address"],
                control_plane=name in host.group("control_plane"),
                member=name in host.group("control_plane") + host.group("workers"),
                observed={
                    **_with_probe_error(collected[name], probed[name]),
                    "compared": cast("parts.Compared", compared[name]),
                },
                unreachable=_unreachable(collected[name]),
                kubeadm_output=kubeadm_output,
            )
            for name in hosts
        ],
        cluster=_cluster(host, collected),
        paths=probes,
        pod_test=pod_test.outcome(host, Registered(host.hostvars, observed.TEST_PODS)[host.name], probes),
        endpoint=str(host.get("kubeops_endpoint") or ""),
        load_balancer=_load_balancer(host),
        manages_cni=host.setting("kubeops_cni") != "none" and not _by_kubespray(collected, hosts),
        wants_kube_proxy=host.get("kubeops_addons") is None or "kube-proxy" in host["kubeops_addons"],
        partial=not set(skipped).isdisjoint(host.group("control_plane") + host.group("etcd")),
        commands=commands.of_run(),
        variables={**_for_commands(host), "cni_unnamed": _cni_is_kept(host) and not _by_kubespray(collected, hosts)},
        network_objects=cast(NetworkObjects, Registered(host.hostvars, observed.NETWORK_OBJECTS)[host.name]),
        migration=migration.unfinished(host, (_observed(collected[name]).get("facts") or {} for name in hosts)),
    )


def conclude(host: Host, *, collected: PerHost, probed: PerHost, compared: PerHost = NO_RESULTS) -> Diagnosis:
    """The causes, as data and as lines of text."""
    found = gathered(host, collected, probed, compared)
    causes = rank.ranked(found)
    plain = [rank.as_dict(cause, found.access) for cause in causes]
    outcome = reported(
        "diagnosis",
        cluster=str(host.setting("kubeops_cluster_name")),
        causes=[cause.rule for cause in causes],
        file=host["diagnose_cluster_dest"],
    )
    return {
        "ansible_stats": outcome["ansible_stats"],
        "causes": plain,
        "written": {host["diagnose_cluster_dest"]: as_json(plain)},
        "shown": [
            *rank.table(causes, found.access),
            *rank.summary(found, causes),
            *migrating.lines(found),
            *left_out(host),
            *([INLINE_VARIABLES] if any(cause["commands"] for cause in plain) and commands.omitted(OWN_PREFIX) else []),
        ],
    }


STEPS: Steps = {
    "evidence": on_demand("diagnose_cluster", "node_evidence", evidence),
    "diagnosis_pods": procedure("diagnose_cluster", start_pods),
    "pod_paths": on_demand("diagnose_cluster", "node_paths", paths),
}
