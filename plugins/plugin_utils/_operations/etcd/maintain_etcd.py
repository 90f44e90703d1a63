# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plan and steps of the role maintain_etcd. The module etcd_member decides what is due, and guards the quorum."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd import usage
from ....module_utils._etcd.alarms import CORRUPT, FULL
from ....module_utils._etcd.members import COMPACT, DEFRAGMENT, LIVE_DATA
from ....module_utils._kubeadm import api_storage, cluster_configuration, lock_record
from ..._plan.decide import CLUSTER
from ..._run import cluster_lock, commands, maintenance
from ..._run.control_plane import GROUP, TRY_NEXT, ControlPlanes
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.maintenance import ETCD, Disruption, Maintenance, error_of
from ..._run.step import SHOWN, Steps, procedure
from ..._run.vault import Vault
from . import etcd

ROLE, MODULE = "maintain_etcd", "kubeops.cluster.etcd_member"
API_SECONDS = 120

display = Display()


def connection(host: Host) -> dict[str, Any]:
    """How this host reaches etcd. Its own member comes first, so that no member is read by all hosts at once."""
    found, own = etcd.connection(host), etcd.own(host).get("client_url")
    return {
        "endpoints": sorted(found["endpoints"], key=lambda url: url != own),
        "ca_file": found.get("ca_file", ""),
        "cert_file": found.get("cert_file", ""),
        "key_file": found.get("key_file", ""),
    }


def places(host: Host) -> dict[str, Any]:
    """The member's data directory, and the cluster lock with what an interrupted run leaves in it."""
    stacked = (host.get("kubeops_kubeadm_extra") or {}).get("ClusterConfiguration", {}).get("etcd", {}).get("local", {})
    directory = host.get("etcd_data_dir") if etcd.external(host) else stacked.get("dataDir")
    return {"data_dir": directory or paths.ETCD_DATA, "lock": lock_record.PATH, "interrupted": cluster_lock.INTERRUPTED}


def require_hosts(host: Host, *, locks: PerHost) -> None:
    """Warn of unreachable hosts. Without any other, the run would end green and have done nothing."""
    away = [name for name in host["ansible_play_hosts"] if locks[name].get("unreachable")]
    if len(away) == len(host["ansible_play_hosts"]):
        replies = "; ".join(f"{name}: {locks[name].get('msg')}" for name in away)
        raise KubeopsError("no host of etcd is reachable", replies, "start the hosts, or correct the inventory")
    if away:
        display.warning(f"These hosts are unreachable, and are skipped: {', '.join(away)}.")


def plan(
    nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, seen: PerHost, disks: PerHost, locks: PerHost
) -> dict[str, Any]:
    """What is due, from the dry runs of etcd_member on all hosts. Raises Refusal if it is not safe, or cannot help."""
    asker = _asker(host, seen)
    found = seen[asker]
    alarms = {alarm["alarm"] for alarm in found["alarms"]}
    _refuse(nodes, host, found, alarms)
    turns, left_out = _turns(host, found, asker)
    for turn in turns if etcd.stacked(host) or etcd.external(host) else ():
        require_disk(turn["host"], disks[turn["host"]], needed(found, turn["member"]))
    if left_out:
        display.warning(f"These etcd members are due, but their hosts are not in this run: {', '.join(left_out)}.")
    changes = list(_changes(found, turns, alarm=FULL in alarms))
    return {
        "changed": bool(changes) and nodes.check_mode,
        "changes": changes,
        "turns": turns,
        "alarm": FULL in alarms,
        "asker": asker,
        "locks": bool(changes) or any(locks[name].get("rc") == 0 for name in host["ansible_play_hosts"]),
    }


def defragment(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, turn: Result, alarm: bool) -> Result:
    """Defragment one member from its host. A stacked member's API server has no storage meanwhile."""
    name = turn["host"]
    options = {**connection(host), "state": "defragmented", "name": turn["member"], "free_share": 0}
    act = partial(nodes.run_on, name, MODULE, options)
    disruption = None
    if etcd.stacked(host):
        disruption = maintenance.during_outage(nodes, name) if alarm else Disruption([ETCD])
    if disruption is None:
        maintenance.lock_of(nodes, host).take(cluster_lock.this_holder(host))
    result = Maintenance(nodes, host, name, disruption).around(act) if disruption else act()
    if result.get("rule") == LIVE_DATA:
        raise _live_data(nodes, host, result)
    if result.get("failed"):
        raise error_of(result, name)
    return {"changed": result["changed"], "plan": result["plan"]}


def verify(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any]) -> dict[str, Any]:
    """Write through an API server. A write that admission control rejects is only a warning."""
    if not host.group(GROUP):
        return {}
    options = {"state": "verified", "names": [], "timeout": API_SECONDS}
    __, result = nodes.run("kubeops.cluster.static_pods", options, try_next=(*TRY_NEXT, api_storage.RULE, ""))
    problem = result.get("seen", result.get("msg", "")) if result.get("failed") else result["no_writes"]
    if api_storage.NO_SPACE in problem:
        fix = f"something fills it quickly; this names what takes the space: {commands.of_run().playbook(ROLE)}"
        raise KubeopsError("etcd is full again", problem, fix)
    diagnose = commands.of_run().playbook("diagnose_cluster")
    if result.get("failed"):
        raise KubeopsError("etcd has room, but no API server works", problem, f"find the cause: {diagnose}")
    if problem:
        display.warning(f"etcd has room, but the Kubernetes API accepts no write: {problem}. Run: {diagnose}")
    return {"written": not problem}


def summary(_host: Host, *, before: Result, after: Result) -> dict[str, Any]:
    """The members at the end. after: skipped if the run changed nothing."""
    return {SHOWN: lines({**before, "members": after.get("members") or before["members"]})}


def lines(found: Result) -> list[str]:
    """One line for each member, and one about live data that is near the quota (pure)."""
    shown = [_line(member) for member in found["members"]]
    space = usage.Usage.from_dict(found["usage"]) if found.get("usage") else None
    return [*shown, usage.describe(space)] if space and usage.cause(space) == usage.LIVE else shown


def needed(found: Result, member: str) -> int:
    """Bytes of the copy that a defragmentation writes (pure)."""
    if any(step["action"] == COMPACT for step in found.get("plan") or ()) and found.get("usage"):
        return usage.Usage.from_dict(found["usage"]).needed
    return next(int(candidate["db_size_in_use"]) for candidate in found["members"] if candidate["name"] == member)


def require_disk(name: str, disk: Result, size: int) -> None:
    """Raise Refusal if the copy does not fit. disk: the output of stat; it fails if the directory is elsewhere."""
    if disk.get("rc") != 0:
        return
    blocks, block_size = map(int, disk["stdout"].split())
    if blocks * block_size < size:
        raise Refusal(
            f"{name} has too little free disk space to defragment etcd",
            f"the copy of the database needs {usage.in_words(size)}, and {usage.in_words(blocks * block_size)} is free",
            f"free some space in the file system of {disk['cmd'][-1]}, then run again",
            rule="etcd_disk_space",
        )


def _line(member: Result) -> str:
    if not member["version"]:
        return f"{member['name'] or member['id']}: not responding"
    quota = f", quota {usage.in_words(member['quota'])}" if member["quota"] else ""
    size, in_use = usage.in_words(member["db_size"]), usage.in_words(member["db_size_in_use"])
    return f"{member['name']}: {size}, {in_use} in use{quota}"


def _asker(host: Host, seen: PerHost) -> str:
    """The host with the best view: a partitioned member sees no quorum."""
    answered = [name for name in host["ansible_play_hosts"] if "members" in seen[name]]
    if not answered:
        replies = "; ".join(f"{name}: {seen[name].get('msg')}" for name in host["ansible_play_hosts"])
        fix = f"find the cause: {commands.of_run().playbook('diagnose_cluster')}"
        raise KubeopsError("no host can query etcd", replies, fix)
    return str(max(answered, key=lambda name: sum(member["works"] for member in seen[name]["members"])))


def _refuse(nodes: ControlPlanes, host: Host, found: Result, alarms: set[str]) -> None:
    voters = [member for member in found["members"] if not member["is_learner"]]
    down = [member["name"] or member["id"] for member in voters if not member["works"]]
    if CORRUPT in alarms or len(voters) - len(down) < found["quorum"]["needed"]:
        raise Refusal(
            f"etcd has {'the alarm CORRUPT' if CORRUPT in alarms else 'no quorum'}, which maintenance does not repair",
            f"not healthy: {', '.join(down)}" if down else "",
            f"find the cause: {commands.of_run().playbook('diagnose_cluster')}",
            rule="quorum",
        )
    if found.get("rule") == LIVE_DATA:
        raise _live_data(nodes, host, found)
    full = any(usage.is_full(member["db_size"], member["quota"]) for member in found["members"])
    # With room, the alarm is cleared even if nothing may be defragmented now.
    if found.get("rule") == "quorum" and (full or FULL not in alarms):
        raise Refusal(
            "etcd cannot be defragmented while a member is down",
            found["seen"],
            _without_member(host, down) if full else "start all members, then run again",
            rule="quorum",
        )
    if found.get("rule") not in (None, "quorum"):
        seen = found["seen"].replace("free_share", f"{ROLE}_free_share")
        raise Refusal("etcd maintenance is refused", seen, found["fix"], rule=found["rule"])


def _without_member(host: Host, down: Sequence[str]) -> str:
    """Removing a node needs writes. Removing only its etcd member does not."""
    options = {**connection(host), "state": "absent"}
    options["endpoints"] = ",".join(options["endpoints"])
    removals = [commands.of_run().module(host.name, "etcd_member", **options, name=name) for name in down]
    return (
        f"start {', '.join(down)}, then run again. If the machine is lost, remove its member instead, run again, and "
        f"then replace or remove the node: {' && '.join(removals)}"
    )


def _live_data(nodes: ControlPlanes, host: Host, found: Result) -> Refusal:
    space = usage.Usage.from_dict(found["usage"])
    quota, run = usage.suggested_quota(space), commands.of_run()
    fix = f"delete objects that you do not need, then run again; or raise etcd's quota-backend-bytes to {quota}"
    if ("etcd_settings" if etcd.external(host) else "kubeops_etcd_extra_args") in Vault(host):
        fix += f" in the inventory, then run {run.playbook('create_cluster')}"
    elif etcd.external(host):
        settings = {**(host.get("etcd_settings") or {}), "ETCD_QUOTA_BACKEND_BYTES": str(quota)}
        fix += f", in the inventory too: {run.playbook('create_cluster', etcd_settings=settings)}"
    elif etcd.stacked(host):
        flags = {**_etcd_flags(nodes, host), "quota-backend-bytes": str(quota)}
        fix += f", in the inventory too: {run.playbook('create_cluster', kubeops_etcd_extra_args=flags)}"
    what = "etcd is full of live data, so a compaction and a defragmentation do not help"
    return Refusal(what, usage.describe(space), fix, {"changed": bool(found.get("changed"))}, rule=LIVE_DATA)


def _etcd_flags(nodes: ControlPlanes, host: Host) -> Mapping[str, Any]:
    """An extra variable replaces the whole mapping, so it must repeat the other flags."""
    if host.get("kubeops_etcd_extra_args") is not None:
        return dict(host["kubeops_etcd_extra_args"])
    __, result = nodes.run("kubeops.cluster.cluster_facts", {})
    stored = result.get("ansible_facts", {}).get("kubeops_cluster", {}).get("kubeadm_config", "")
    return cluster_configuration.etcd_extra_args(stored)


def _turns(host: Host, found: Result, asker: str) -> tuple[list[dict[str, str]], list[str]]:
    """The members to defragment, in order, and those that are left out. An externally managed etcd has no hosts."""
    urls = {member["name"]: member["client_urls"] for member in found["members"]}
    managed, turns, left_out = etcd.stacked(host) or etcd.external(host), [], []
    for step in (step for step in found.get("plan") or () if step["action"] == DEFRAGMENT):
        member = step["target"]
        hosts = [
            candidate["host"]
            for candidate in etcd.members(host)
            if candidate["name"] == member or candidate["client_url"] in urls[member]
        ]
        name = next(iter(hosts), "") if managed else asker
        if name in host["ansible_play_hosts"]:
            turns.append({"member": member, "host": name})
        else:
            left_out.append(member)
    return turns, left_out


def _changes(found: Result, turns: Sequence[Result], *, alarm: bool) -> Iterator[dict[str, Any]]:
    """Sizes are not in the reasons: they change between the approval of a plan and its run."""
    compacts = turns and any(step["action"] == COMPACT for step in found["plan"])
    if compacts:
        yield {"stage": ROLE, "host": CLUSTER, "change": "compact etcd", "reason": "it is near its quota", "seconds": 2}
    for turn in sorted(turns, key=lambda turn: turn["host"]):
        change = f"defragment etcd member {turn['member']}"
        yield {"stage": ROLE, "host": turn["host"], "change": change, "reason": "that frees space in its database"}
    if alarm:
        yield {"stage": ROLE, "host": CLUSTER, "change": f"clear the alarm {FULL}", "reason": "it blocks all writes"}


STEPS: Steps = {
    "maintain_etcd_plan": procedure(ROLE, plan),
    "maintain_etcd_member": procedure(ROLE, defragment),
    "maintain_etcd_verify": procedure(ROLE, verify),
}
