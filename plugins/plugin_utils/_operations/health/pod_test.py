# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the test with pods, for the playbooks that must also work where it cannot run."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import some
from ....module_utils._health.verify.paths import NODE, SETTLE_SECONDS
from ..._inventory.cluster_nodes import cluster_nodes
from ..._rules.diagnosis.model import PodTest, quote_path
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.step import COLLECTION, Steps, on_demand, procedure
from ..create import cluster

MODULE = f"{COLLECTION}verify_pods"
# For pods that report no error. It includes the first pull of their image.
START_SECONDS = 60
# All nodes share SETTLE_SECONDS, and each gets at least this.
MIN_SECONDS = 5
# A kubelet has the same back-off as kube-proxy, in which it sees no new pod.
AFTER_OUTAGE_SECONDS = 180
SHOWN = 5
DIAGNOSE = "do not repeat this playbook. Run diagnose_cluster, which finds the cause"


def start(
    control_planes: ControlPlanes, host: Host, given: Mapping[str, Any], *, skipped: str = "", api_host: str = ""
) -> dict[str, Any]:
    """The result of verify_pods, or not_tested with the reason.

    given: may have the hosts to leave out, as without; after_outage, if the API was just down; limits, which are
    options of verify_pods; and earlier, a result whose pods are still there.
    api_host: the control plane node to use, if known.
    """
    if host["cluster_verify_depth"] == "quick":
        skipped = "cluster_verify_depth is quick"
    without, earlier = set(given.get("without", ())), given.get("earlier", {})
    nodes = cluster.nodes(host, cluster.linux(host, [name for name in cluster.in_run(host) if name not in without]))
    names = {node["name"] for node in nodes}
    options = {"state": "started", "nodes": nodes, "image": host["cluster_verify_image"], "timeout": START_SECONDS}
    options.update({"timeout": AFTER_OUTAGE_SECONDS} if given.get("after_outage") else given.get("limits", {}))
    if not skipped and earlier.get("control_plane") == api_host and _running(earlier) == names:
        options["namespace"] = earlier["namespace"]
    else:
        remove(control_planes, host, {}, started=earlier)
    if skipped or control_planes.check_mode:
        return {"not_tested": skipped or "--check starts no pods"}
    if api_host:
        result = control_planes.run_on(api_host, MODULE, options)
    else:
        api_host, result = control_planes.run(MODULE, options)
    if result.get("failed"):
        return {"not_tested": " ".join(str(result.get("msg")).split())}
    kept = ("namespace", "pods", "clients", "services", "targets", "without_pods")
    return {"control_plane": api_host, "time": clock.now().timestamp(), **{name: result[name] for name in kept}}


def _running(started: Result) -> set[str]:
    """The nodes with both pods."""
    return {pod["node"] for pod in started["pods"]} & {pod["node"] for pod in started["clients"]}


def remove(control_planes: ControlPlanes, _host: Host, _options: Mapping[str, Any], *, started: Result) -> Result:
    """A failure is no error, because the pods expire."""
    if "namespace" in started:
        options = {"state": "absent", "namespace": started["namespace"]}
        control_planes.run_on(started["control_plane"], MODULE, options)
    return {}


def paths(host: Host, *, started: PerHost) -> dict[str, Any] | None:
    """Options of node_paths; None on a node without test pods."""
    return paths_from(host, started[host.name], host.name)


def paths_from(host: Host, started: Result, name: str) -> dict[str, Any] | None:
    """The same for any host."""
    found = cluster.test_paths(host, started, name)
    if "pod" not in found:
        return None
    # The pods of a machine that stays down remain endpoints for most of a minute.
    running = {pod["node"] for pod in started["pods"]}
    return {
        **found,
        "dns_pods": [pod for pod in found["dns_pods"] if pod["node"] in running],
        "patience": patience(started),
    }


def patience(started: Result) -> int:
    """The seconds for which a node repeats a probe that fails."""
    now = clock.now().timestamp()
    return max(SETTLE_SECONDS - int(now - started.get("time", now)), MIN_SECONDS)


def outcome(host: Host, started: Result, probes: Mapping[str, Any]) -> PodTest:
    """What the rules need. probes: those of each host that has tried any."""
    if "namespace" not in started:
        return PodTest(skipped=started.get("not_tested", ""))
    running = _running(started)
    from_pods = [name for name, own in probes.items() if any(probe["source"] != NODE for probe in own)]
    tested = running & {node["name"] for node in cluster_nodes(from_pods, host.hostvars)}
    # Such as a sandbox with its own kernel.
    closed = dict.fromkeys(sorted(running - tested), "no probe could be sent from the test pod")
    return PodTest(
        failed=started["without_pods"]["failed"],
        untested={**started["without_pods"]["untested"], **closed},
        nodes=frozenset(tested),
        dns_endpoints=bool(started["targets"]["dns_pods"]),
    )


def failures(found: PodTest, probes: Mapping[str, Any]) -> str:
    """The first pods and paths that have failed; empty without any."""
    failed = [f"{name}, test pod: {reason}" for name, reason in found.failed.items()]
    failed += [quote_path(name, probe) for name, own in probes.items() for probe in own if probe["seen"]]
    return "; ".join(failed[:SHOWN]) + (f"; and {len(failed) - SHOWN} more" if len(failed) > SHOWN else "")


def require(host: Host, *, started: Result, probed: PerHost, done: str, fix: str = DIAGNOSE) -> dict[str, Any]:
    """Raise KubeopsError if the test has failed, and say what it has left out. done: what the run has achieved."""
    probes = {name: probed[name].get("paths") or () for name in cluster.in_run(host)}
    found = outcome(host, started, probes)
    if failed := failures(found, probes):
        raise KubeopsError(
            f"{done}, but the test with pods has failed",
            failed,
            fix,
        )
    passed = [f"Pods on {some(sorted(found.nodes))} reach each other, a new Service, DNS and the API."]
    return {"shown": [*(passed if found.nodes else ()), *(f"Not tested with pods: {gap}." for gap in found.gaps)]}


STEPS: Steps = {
    "start_test_pods": procedure("cluster_verify", start),
    "test_pod_paths": on_demand("cluster_verify", "node_paths", paths),
    "remove_test_pods": procedure("cluster_verify", remove),
}
