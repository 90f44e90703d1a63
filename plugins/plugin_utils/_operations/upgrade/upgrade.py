# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade, patch or migration: its hosts, its stop conditions, and its messages."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypedDict

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import WARNING, some
from ..._inventory.cluster_nodes import cluster_nodes, node_names
from ..._inventory.etcd_pin import etcd_pin
from ..._rules.upgrade import installed, network
from ..._run import observed
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.run_result import reported
from . import application_urls, maintenance_window, progress
from .upgrade_order import AUTO, sizes

if TYPE_CHECKING:
    from ....module_utils._health.upgrade.settle import DownNodes
    from ....module_utils._version.upgrade_path import HopData
    from ..._rules.upgrade.result import Order, PlanResult

# When hooks run.
MOMENTS = ("before_hop", "after_hop", "before_group", "after_group", "before_node", "drained_node", "after_node")
CONTROL_PLANE = "control_plane"
# What a workflow is told of api_probe's account.
COUNTED = {"requests": "requests", "failed_requests": "failed", "longest_outage": "longest_outage"}
OTHER_HOST = "another host failed"
MODES = ("upgrade", "trial", "rollback")
GO_ON = "then run the same playbook again to resume."
OPERATIONS = {"upgrade_cluster": "upgrade", "patch_nodes": "patching", "migrate_cluster": "migration"}
# The number of names in a line about the nodes.
NAMED = 10


class DownHosts(TypedDict):
    """hosts: the inventory's names of the workers that are down."""

    hosts: list[str]


class Participants(TypedDict):
    """down: workers that are left out because they are down. absent: other unreachable workers.

    unjoined_hosts: hosts that have not joined. hosts: all others, by the names of their Nodes.
    probe_host: the control plane that measures the API. stops: versions that this run goes to.
    """

    absent: list[str]
    down: list[str]
    unjoined_hosts: list[str]
    hosts: dict[str, str]
    probe_host: str
    load_balancers: list[str]
    stops: list[str]


class Failure(TypedDict):
    """cause: empty if nothing has failed."""

    cause: str


class Outcome(TypedDict):
    """result: for the record of the run."""

    result: str


class Turn(TypedDict):
    """closed: why the rest waits for the next run, or empty. began: when the step's first worker began, or 0."""

    closed: str
    progress: str
    began: float
    shown: list[str]


def operation(host: Host) -> str:
    """What messages call this run."""
    return OPERATIONS[host.get("__rolling_update_operation", "upgrade_cluster")]


def plan_result(host: Host) -> PlanResult:
    """The latest plan of this run."""
    plan: PlanResult = host["plan_upgrade_result"]
    return plan


def hops(host: Host) -> list[HopData]:
    """The remaining upgrade steps. The plan is recomputed before each, so the first is the current one."""
    return list(plan_result(host)["road"]["hops"])


def order(host: Host) -> Order:
    """The order of the hosts in this step."""
    return plan_result(host)["order"]


def skipped(host: Host) -> list[str]:
    """Rules that are switched off."""
    return [verdict["rule"] for verdict in plan_result(host)["verdicts"] if verdict["status"] == "skipped"]


def refuse_request(host: Host) -> None:
    """Validate the hooks, the URLs and the maintenance window before anything else."""
    refuse_hooks(host)
    refuse_mode(host)
    application_urls.require_valid(host.get("upgrade_cluster_urls") or ())
    refuse_batches(host)
    maintenance_window.closed(host)


def refuse_batches(host: Host) -> None:
    """Automatic batches assume that pods move to other nodes."""
    wanted = sizes(host.get("upgrade_cluster_at_once"), host.get("upgrade_cluster_groups") or ())
    if AUTO in wanted and not host.yes("upgrade_cluster_drain"):
        raise Refusal(
            f"the batch size {AUTO} needs drains, or all replicas of an application could stop together",
            seen="upgrade_cluster_drain is false",
            fix="remove upgrade_cluster_drain, or set a number as the batch size",
            rule="batches.drain",
        )


def mode(host: Host) -> str:
    """One of MODES. plan_upgrade reads the variable too, without this role's defaults."""
    return str(host.get("upgrade_cluster_mode") or MODES[0])


def unpins_etcd(host: Host) -> bool:
    """Whether etcd's image tag is to be removed from the cluster's configuration."""
    return "upgrade_cluster_unpin_etcd" in host.variables and host.yes("upgrade_cluster_unpin_etcd")


def refuse_mode(host: Host) -> None:
    """Refuse an unknown mode, and a removal of the etcd pin that would not last or would not upgrade etcd."""
    if mode(host) not in MODES:
        raise KubeopsError(f"upgrade_cluster_mode is {mode(host)}", fix=f"use one of {', '.join(MODES)}")
    if not unpins_etcd(host):
        return
    if mode(host) != MODES[0] or not host.yes("upgrade_cluster_etcd"):
        raise KubeopsError(
            "upgrade_cluster_unpin_etcd is set, but this run does not upgrade etcd",
            f"upgrade_cluster_mode is {mode(host)}, upgrade_cluster_etcd is {host['upgrade_cluster_etcd']}",
            "remove the pin in a separate run, without these two variables",
        )
    if tag := etcd_pin(host.get("kubeops_kubeadm_extra")):
        raise KubeopsError(
            "upgrade_cluster_unpin_etcd is set, but the next create_cluster would pin etcd again",
            f"kubeops_kubeadm_extra has etcd.local.imageTag: {tag}",
            "remove the image tag from that variable first",
        )


def refuse_hooks(host: Host) -> None:
    """Refuse an unknown hook, or one whose file is not on the controller. Groups and hosts may have their own."""
    others = (host.hostvars[name].get("upgrade_cluster_hooks") or {} for name in host["ansible_play_hosts"])
    for moment, file in (hook for hooks in (host["upgrade_cluster_hooks"], *others) for hook in hooks.items()):
        fault = f"{moment} is {file}, which does not exist on the controller"
        if moment not in MOMENTS:
            fault = f"{moment} is not a known hook"
        elif Path(host["playbook_dir"], str(file)).is_file():
            continue
        fix = f"Use absolute paths, and these hooks: {', '.join(MOMENTS)}."
        raise KubeopsError(f"upgrade_cluster_hooks: {fault}. {fix}")


def down_hosts(host: Host, *, found: DownNodes) -> DownHosts:
    """The hosts that the run goes on without; none if no other host would remain."""
    down, present = found.get("down") or (), host["ansible_play_hosts"]
    workers = [name for name in present if down and name not in host.group(CONTROL_PLANE)]
    hosts = [node["host"] for node in cluster_nodes(workers, host.hostvars) if node["name"] in down]
    return {"hosts": hosts if len(hosts) < len(present) else []}


def participants(host: Host, *, seen: Result, down: Sequence[str] = ()) -> Participants:
    """Who takes part, once the plan allows the upgrade. Other functions get the result as `run`.

    seen: the result of upgrade_cluster_facts.
    """
    present, control_planes = host["ansible_play_hosts"], host.group(CONTROL_PLANE)
    unjoined_hosts = [name for name in present if host.hostvars[name]["ansible_facts"]["kubeops_upgrade"]["name"] == ""]
    members = [name for name in present if name not in unjoined_hosts]
    expected = {*present, *control_planes, *down}
    return {
        "absent": [name for name in host["ansible_play_hosts_all"] if name not in expected],
        "down": [name for name in down if name not in present],
        "unjoined_hosts": unjoined_hosts,
        "hosts": dict(zip(node_names(members, host.hostvars), members)),
        "probe_host": probe_host(host, members),
        "load_balancers": load_balancers(host, seen),
        "stops": stops(host),
    }


def probe_host(host: Host, members: Sequence[str]) -> str:
    """The control plane that measures the API: preferably one whose kubelet is not restarted."""
    control_planes, busy = host.group(CONTROL_PLANE), order(host).get("kubelets", ())
    here = [name for name in control_planes if name in members]
    return [*(name for name in here if name not in busy), *here, *control_planes][0]


def load_balancers(host: Host, seen: Result) -> list[str]:
    """Hosts with a haproxy for the API servers. Control planes that have not joined yet have none."""
    control_planes = host.group(CONTROL_PLANE)
    if host["kubeops_load_balancer"] != "haproxy" or len(control_planes) < 2:
        return []
    joined = {node["name"] for node in seen["cluster"]["nodes"]}
    nodes = cluster_nodes(control_planes, host.hostvars)
    return host.group("load_balancers") or [node["host"] for node in nodes if node["name"] in joined]


def stops(host: Host) -> list[str]:
    """Check mode changes nothing, so it can only simulate the first step."""
    most = 1 if host["ansible_check_mode"] else int(host["upgrade_cluster_hops"])
    return [hop["to"] for hop in hops(host)][: most or None]


def hop(host: Host, *, index: int) -> dict[str, str]:
    """The announcement of this step, and a refusal if a required node is left out. index: counts from 0."""
    return {"announcement": announcement(host), "refusal": refusal(host, int(index))}


def announcement(host: Host) -> str:
    """Versions, and the hosts in their order."""
    ahead, turns = hops(host)[0], order(host)
    batches = turns["batches"]
    workers = ", then ".join(" and ".join(batch) for batch in batches)
    if (count := sum(map(len, batches))) > NAMED:
        workers = f"{count} in {len(batches)} batches"
    runtime = f"; with the container runtime {host.get('kubeops_container_runtime_version', '')}"
    way = operation(host).capitalize() + (f" from {ahead['from']} to {ahead['to']}" if ahead["to"] else "")
    control_planes = turns["control_planes"] if ahead["to"] else turns["kubelets"]
    return (
        f"{way}: control planes {', '.join(control_planes) or 'none'}; "
        f"workers {workers or 'none'}; left out {some(turns['left_out'], NAMED) or 'none'}"
        f"{runtime if ahead['to'] and host.yes('upgrade_cluster_runtime') else ''}"
    )


def refusal(host: Host, index: int) -> str:
    """Empty unless a node that must be upgraded is left out."""
    ahead, left_out = hops(host)[0], order(host)["left_out"]
    what = f"{', '.join(left_out)} would be left out of the upgrade to {ahead['to']}"
    if any(name in ahead["control_planes"] for name in left_out):
        return (
            f"{what}, but no kubelet may be newer than an API server. "
            "Run without --limit, or upgrade the control planes first."
        )
    if left_out and _in_the_way(host, left_out, index):
        return (
            f"{what}, and block further upgrades. Run without --limit, or set upgrade_cluster_hops=1 to stop after "
            "this version, or plan_upgrade_workers=last_hop to upgrade workers last."
        )
    return ""


def _in_the_way(host: Host, left_out: Sequence[str], index: int) -> bool:
    """Whether these nodes block a later step of this run, or are all that remains of this step."""
    ahead, *further = hops(host)
    last = 0 < int(host["upgrade_cluster_hops"]) <= index + 1
    nothing_else = all(name in left_out for name in (*ahead["control_planes"], *ahead["kubelets"]))
    return bool(further) and (not last or nothing_else)


def failed(host: Host, run: Participants) -> list[str]:
    """Hosts that failed in this run, and control planes that were unreachable from the start."""
    away = (*run["absent"], *run["down"], *run["unjoined_hosts"], *observed.dead(host.variables))
    others = {*host["ansible_play_hosts"], *away}
    return [name for name in host["ansible_play_hosts_all"] if name not in others]


def next_turn(
    host: Host, *, run: Participants, readiness: Result, batch: Sequence[str], static_pods: bool, previous: Result
) -> Turn:
    """Refuse to continue with broken nodes, and say how far the run is.

    readiness: see dead_workers.py. batch: the hosts that come next, if any. static_pods: whether only those are
    replaced there. previous: the last result of this function.
    """
    control_plane, drained = (batch[0], []) if static_pods else ("", list(batch))
    refuse_broken(host, run, readiness, drained)
    if why := maintenance_window.closed(host):
        further = "".join(f", then the upgrade to {hop['to']}" for hop in hops(host)[1:])
        left = f"Left for the next run: {', '.join(waiting(host, control_plane, drained))}{further}."
        return {"closed": f"{why} {left}", "progress": "", "began": 0, "shown": []}
    if not batch:
        return {"closed": "", "progress": "", "began": 0, "shown": []}
    now, is_worker = clock.now().timestamp(), batch[0] not in host.group(CONTROL_PLANE)
    began = (previous.get("began") or now) if is_worker else 0
    text = progress.text(plan_result(host), batch, static_pods=static_pods, worked=now - began if began else 0)
    line = f"{operation(host).capitalize()}: {text}: {some(list(batch), NAMED)}"
    return {"closed": "", "progress": text, "began": began, "shown": [line]}


def waiting(host: Host, control_plane: str = "", batch: Sequence[str] = ()) -> list[str]:
    """Hosts that are not yet fully upgraded in this step."""
    turns = order(host)
    servers = turns["control_planes"] if hops(host)[0]["to"] else []
    batches = [*([name] for name in turns["kubelets"]), *turns["batches"]]
    if control_plane:
        servers = servers[servers.index(control_plane) :]
    elif batch:
        servers, batches = [], batches[batches.index(list(batch)) :]
    return unique(servers, *batches)


def refuse_broken(host: Host, run: Participants, readiness: Result, batch: Sequence[str]) -> None:
    """Too many nodes that failed or are not Ready, also with the batch that would be next.

    No loss of extended resources is tolerated, because the same change would cause it on the next nodes.
    """
    if readiness.get("lost_resources"):
        raise KubeopsError(readiness["lost_resources"])
    not_ready = readiness.get("not_ready") or {}
    broken = [*failed(host, run), *(run["hosts"][name] for name in not_ready)]
    most = may_fail(host, batch)
    # Workers that failed in an earlier run count too, but stop neither the first step nor the batch after the canary.
    earlier = (host.get(observed.OFFLINE) or {}).get("hosts") or ()
    earlier = [name for name in earlier if name not in readiness.get("begun", ())]
    if earlier and not host.get("__rolling_update_index") and len({*broken} - {*earlier}) <= most:
        most = int(host["upgrade_cluster_max_fail"])
    broken = unique(broken, earlier)
    if len(broken) > most or any(name in host.group(CONTROL_PLANE) for name in broken):
        seen = f" {json.dumps(not_ready)}" if not_ready else ""
        raise KubeopsError(
            f"{', '.join(broken)} failed or are not Ready{seen}; at most {most} workers may fail "
            f"(upgrade_cluster_max_fail; no canary may fail). The {operation(host)} has stopped. "
            f"Repair these nodes, {GO_ON}"
        )
    if host.get("upgrade_cluster_group", CONTROL_PLANE) != CONTROL_PLANE:
        _refuse_too_many_away(host, [*broken, *run["absent"], *run["down"], *observed.dead(host.variables)], batch)


def may_fail(host: Host, batch: Sequence[str]) -> int:
    """How many workers may fail: none before a step starts, and no canary."""
    if "upgrade_cluster_group" not in host.variables:
        return 0
    most = int(host["upgrade_cluster_max_fail"])
    if host["upgrade_cluster_group"] == CONTROL_PLANE:
        return most
    batches = order(host)["batches"]
    before = batches[: batches.index(list(batch))]
    canary = order(host)["canary"]
    # The batch before this one was part of it.
    return 0 if before and sum(map(len, before[:-1])) < canary else most


def _refuse_too_many_away(host: Host, away: list[str], batch: Sequence[str]) -> None:
    most = order(host)["most"]
    if 0 < most < len(unique(away, batch)):
        raise KubeopsError(
            f"{', '.join(away)} failed, are not Ready or were unreachable, and draining {', '.join(batch)} would make "
            f"more than {host['upgrade_cluster_max_unavailable']} workers unavailable "
            f"(upgrade_cluster_max_unavailable). The {operation(host)} has stopped. Repair these nodes first, {GO_ON}"
        )


def hop_end(host: Host, *, run: Participants) -> dict[str, Any]:
    """all: whether no host failed or was absent. version: the version of all nodes; empty if some are behind."""
    everyone = not failed(host, run) and not run["absent"]
    waiting = host.get("plan_upgrade_workers", "every_hop") != "every_hop" and len(hops(host)) > 1
    return {"all": everyone, "version": hops(host)[0]["to"] if everyone and not waiting else ""}


def outcome(host: Host, *, done: Result, migration: Result) -> Outcome:
    """How a run that has reached its end is recorded. Without a step, nodes that stay cordoned count as failed."""
    offline = host.get(observed.OFFLINE) or {}
    if not done.get("all", not offline.get("hosts")):
        return {"result": "failed"}
    return {"result": "succeeded" if migration.get("finishes", True) else "paused"}


def refuse_short(host: Host) -> None:
    """Fail a run that should have reached the target version, and did not."""
    ahead, *further = hops(host)
    if further and not host["ansible_check_mode"] and not int(host["upgrade_cluster_hops"]):
        raise KubeopsError(
            f"The cluster is at {ahead['to']} and not at {plan_result(host)['road']['target']}: the upgrades "
            f"to {', '.join(hop['to'] for hop in further)} remain. Skipped nodes block them: "
            f"{', '.join(order(host)['left_out']) or 'none'}. Run again without --limit."
        )


def last_failure(host: Host, *, task: str = "a task failed, see above") -> Failure:
    """The failure that triggered a rescue block. task: what to say if the failure has no message."""
    return {"cause": _cause(host, task)}


def _cause(host: Host, task: str) -> str:
    """For a loop, Ansible reports only that items failed; for a failure on another host, nothing."""
    result = host.get("ansible_failed_result") or {}
    items = [item for item in result.get("results") or () if isinstance(item, Mapping) and item.get("failed")]
    if items:
        named = [(item.get(item.get("ansible_loop_var", "item"), ""), item.get("msg", "it failed")) for item in items]
        return " ".join(f"{name}: {message}" for name, message in named)
    return str(result.get("msg", task))


def api_seen(host: Host, *, probe: Result, run: Participants) -> dict[str, Any]:
    """What clients saw of the API during the upgrade, for people and for workflows."""
    account = probe.get("account") or {}
    service = account.get("service") or {}
    outcome = reported(
        "upgrade",
        cluster=str(host.setting("kubeops_cluster_name")),
        version=str(plan_result(host)["road"].get("target", "")),
        **{name: account[key] for name, key in COUNTED.items() if key in account},
        **{f"service_{name}": service[key] for name, key in COUNTED.items() if service.get("requests")},
    )
    return {"text": availability(probe, run["probe_host"]), **outcome, **_reminders(host)}


def _reminders(host: Host) -> dict[str, list[str]]:
    """The plan's warnings that still need attention after the upgrade."""
    verdicts = [verdict for verdict in plan_result(host).get("verdicts", ()) if verdict["status"] == WARNING]
    lasting = [verdict for verdict in verdicts if verdict["rule"] in (installed.FILES, network.SERVER)]
    found = [row for verdict in lasting for row in verdict["findings"]]
    lines = [f"{some(row['hosts'])}: {row['message']}. Fix: {row['fix']}" for row in found]
    return {"warnings": lines} if lines else {}


def availability(probe: Mapping[str, Any], where: str) -> str:
    """Summarize the measurement of api_probe, which may be missing."""
    account, blind = probe.get("account") or {}, probe.get("blind")
    text = _counted(account) if account else f"not known, because no measurement was found on {where}"
    if account.get("service"):
        text += f". Through the Service kubernetes: {_counted(account['service'])}"
    text += "".join(f". At {url['address']}: {_counted(url)}" for url in account.get("urls", ()))
    return f"The API during this run: {text}{f'. The measurement is incomplete: {blind}' if blind else ''}"


def _counted(account: Mapping[str, Any]) -> str:
    gap = f"not measured, because {account['unmeasured']}" if account.get("unmeasured") else ""
    if gap and not account["requests"]:
        return gap
    return (
        f"{account['requests']} requests, {account['failed']} failed; the slowest took {account['slowest']} s, "
        f"the longest outage was {account['longest_outage']} s{f'; then {gap}' if gap else ''}"
    )
