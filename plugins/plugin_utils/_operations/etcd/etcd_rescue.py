# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A rescue of etcd: one member that lost its data, or the newest data of a cluster that lost its quorum."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any, TypedDict

from ....module_utils._core.errors import Refusal
from ....module_utils._core.paths import ETCD_DATA
from ....module_utils._etcd.access import METRICS_PORT
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.maintenance import Disruption, DryRun
from ..._run.output_path import warn_if_lost
from ..._run.step import Steps, on_demand
from . import split_brain
from .etcd import connection, external, hosts, left_out, listed, members, own, own_connection
from .etcd_rescue_choice import etcd_rescue_choice
from .etcd_rescue_quorum import etcd_rescue_quorum, unconfirmed
from .etcd_restore import describe_external


class Saved(TypedDict, total=False):
    """Only msg if the backup has failed."""

    snapshot: str
    manifest: Mapping[str, Any]
    voters: int
    msg: str


SavedByHost = Mapping[str, Saved]


def refuse_member(host: Host, *, identity: Result) -> dict[str, Any]:
    """Replacing a member discards its data, so require the cluster's name and exactly one host."""
    name, confirm, asked = host["kubeops_cluster_name"], host["kubeops_confirm"], host["ansible_play_hosts_all"]
    others = host.get("kubeops_external_etcd")
    if confirm != name or len(asked) != 1 or host.name not in hosts(host) or others:
        raise Refusal(
            "Replacing an etcd member discards its data, so it needs a confirmation and exactly one host",
            f"this is {identity['text']}; kubeops_confirm is {json.dumps(confirm)}, the hosts "
            f"are {', '.join(asked)}, kubeops_external_etcd {describe_external(host)}",
            f"run with -e kubeops_confirm={name} -e node=HOST, where HOST is one of {', '.join(hosts(host))}",
        )
    return {"name": own(host)["name"], "stacked": not external(host)}


def refuse_request(host: Host, *, identity: Result) -> None:
    """A rescue replaces the data of all members, so require the cluster's name and every host."""
    name, confirm, away = host["kubeops_cluster_name"], host["kubeops_confirm"], left_out(host)
    if confirm != name or host.get("kubeops_external_etcd") or away:
        raise Refusal(
            "A rescue replaces the data of all etcd members, so it needs a confirmation and all etcd and control "
            "plane hosts",
            f"this is {identity['text']}; kubeops_confirm is {json.dumps(confirm)}, "
            f"kubeops_external_etcd {describe_external(host)}, and the run leaves out {listed(away, 'no host')}",
            f"run without --limit, with every host up, with -e kubeops_confirm={name}. Remove permanently lost hosts "
            "from the inventory, and list their members with -e etcd_rescue_gone=MEMBER,MEMBER. Recover an externally "
            "managed etcd with its own tools",
        )
    directory = str(host["etcd_rescue_directory"])
    if not directory.startswith(("/", "~")):
        seen = f"etcd_rescue_directory is {json.dumps(directory)}; nothing was stopped"
        raise Refusal(
            "The snapshot directory on the controller must be an absolute path", seen, "start it with / or ~/"
        )
    warn_if_lost(directory)
    unknown = [ignored_host for ignored_host in ignored(host) if ignored_host not in hosts(host)]
    if unknown:
        raise Refusal(
            "etcd_rescue_ignore may list only etcd hosts",
            f"etcd_rescue_ignore names {', '.join(unknown)}; nothing was stopped",
            f"use inventory names from {', '.join(hosts(host))}, or leave it empty",
        )


def _names(given: Any) -> list[str]:
    """With -e the value is a string, in which "in" would match parts of names."""
    text = given if isinstance(given, str) else ",".join(given)
    return [name.strip() for name in text.split(",") if name.strip()]


def ignored(host: Host) -> list[str]:
    """Hosts whose data is discarded."""
    return _names(host["etcd_rescue_ignore"])


def data_dir(host: Host, found: Result) -> str:
    """For stacked etcd, the directory comes from its manifest, once etcd_data_facts has found it."""
    if external(host):
        return str(host.get("etcd_data_dir", ETCD_DATA))
    return str(found.get("data_dir") or ETCD_DATA)


def data(host: Host, *, found: Result) -> dict[str, Any]:
    """Options of etcd_data_facts that say where the data is."""
    return {"data_dir": data_dir(host, found), "static_pod": not external(host)}


def disk(host: Host, *, found: Result) -> dict[str, Any] | None:
    """The same with the metrics URL. A member that started without a quorum serves only its metrics."""
    if not own(host):
        return None
    port = host.get("etcd_metrics_port", METRICS_PORT) if external(host) else METRICS_PORT
    return {**data(host, found=found), "metrics_url": f"http://127.0.0.1:{port}"}


def question(host: Host) -> dict[str, Any] | None:
    """Options of etcd_snapshot that query only this host's member."""
    member = own(host)
    return {"member": member["name"], **own_connection(host)} if member else None


def replacement(host: Host, *, found: Result) -> dict[str, Any]:
    """Options of etcd_instance."""
    member = own(host)
    return {
        "deployment": "systemd" if external(host) else "static_pod",
        "name": member["name"],
        "address": member["address"],
        **connection(host),
        "data_dir": data_dir(host, found),
        "client_port": member["client_url"].rpartition(":")[2],
        "peer_port": member["peer_url"].rpartition(":")[2],
        "replace": True,
        "timeout": host["etcd_rescue_timeout"],
    }


def disruption(host: Host, dry_run: DryRun) -> Disruption | None:
    """A stacked API server must get no clients until it works with the new member."""
    return Disruption(repair=True) if not external(host) and dry_run().get("plan") else None


def _quorum_state(host: Host, asked: PerHost, disks: PerHost) -> dict[str, Any]:
    """Which members respond and which have a quorum, from the results of all hosts."""
    return etcd_rescue_quorum(
        {
            "host": member["host"],
            "name": member["name"],
            "peer_url": member["peer_url"],
            "asked": asked[member["host"]],
            "disk": disks[member["host"]].get("data") or {},
        }
        for member in members(host)
    )


def quorum(host: Host, *, asked: PerHost, disks: PerHost) -> dict[str, Any]:
    """Whether etcd has a quorum. to_back_up: the hosts whose member responds, unless their data is discarded."""
    state = _quorum_state(host, asked, disks)
    return {
        "quorum": bool(state["quorum"]),
        "to_back_up": [name for name in state["answering"] if name not in ignored(host)],
    }


def unfinished(host: Host, aside: PerHost, units: PerHost) -> bool:
    """Whether an interrupted or refused rescue left a component stopped.

    A crash looping etcd does not count, because starting it would not help.
    """
    pods = [aside[name].get("names") for name in host.group("control_plane")]
    states = [(units[name].get("status") or {}).get("ActiveState") for name in hosts(host)]
    return any(pods) or "inactive" in states


def refuse_quorum(host: Host, *, asked: PerHost, disks: PerHost, aside: PerHost, units: PerHost) -> dict[str, Any]:
    """Refuse if etcd has a quorum or may have one: a rescue would lose concurrent writes.

    lost: etcd hosts without data or unit. API servers do not wait for these, since they cannot be started.
    """
    state = _quorum_state(host, asked, disks)
    if state["quorum"]:
        split_brain.refuse_separate({name: asked[name] for name in state["answering"]})
        if not unfinished(host, aside, units):
            silent = [name for name in hosts(host) if name not in state["answering"]]
            raise Refusal(
                "etcd has a quorum, so a rescue is not needed and would lose concurrent writes",
                f"responding: {', '.join(state['answering'])}; not responding: {listed(silent, 'no member')}",
                "to replace one broken member, add -e node=HOST; to go back to earlier data, run the playbook "
                "restore_etcd",
            )
        split_brain.refuse_outsiders(members(host), asked[state["quorum"][0]]["members"], disks)
        return {"lost": [name for name in host.group("etcd") if "status" not in units[name]]}
    # With expired client certificates, all members may be healthy although none can be queried.
    unasked = {name: reason for name, reason in state["unasked"].items() if name not in ignored(host)}
    if unasked:
        raise Refusal(
            "Cannot determine whether etcd has a quorum",
            f"etcd is running, but could not be queried, on {json.dumps(unasked)}",
            "fix these errors (for certificates, run the playbook recover_certificates or the etcd role); or stop etcd "
            "on that host, so that its data is read from disk; or discard its data with -e "
            f"etcd_rescue_ignore={','.join(unasked)}",
        )
    if serving := _serving(host, asked):
        raise Refusal(
            "Other etcd members have a quorum, so a rescue would create a second cluster",
            f"a member that is cut off reaches the client ports of {listed(serving)}, which have a leader",
            "keep their hosts in the inventory, and repair the network between the members' peer ports",
        )
    refuse_elsewhere(host, asked=asked, disks=disks)
    return {"lost": []}


def _serving(host: Host, asked: PerHost) -> list[str]:
    """The members of a quorum that a host has seen although its own member is not part of it."""
    return sorted({member for name in hosts(host) for member in asked[name].get("quorum_members", ())})


def refuse_elsewhere(host: Host, *, asked: PerHost, disks: PerHost) -> None:
    """A cluster restored next to members outside the inventory would be a second cluster with the same CA."""
    state, here = _quorum_state(host, asked, disks), [member["name"] for member in members(host)]
    if elsewhere := unconfirmed(state["elsewhere"], _names(host["etcd_rescue_gone"]), here):
        raise Refusal(
            "etcd members that are not in the inventory may have a quorum",
            f"etcd's member list includes {', '.join(elsewhere)}, but the inventory has only {', '.join(here)}",
            "add their hosts to the inventory and run again, which also starts any member that this run stopped; if "
            f"all of them are permanently lost, confirm that with -e etcd_rescue_gone={','.join(state['elsewhere'])}",
        )


def saved(_host: Host, *, backup: Result) -> Saved:
    """What a responding member has saved, or msg with the reason why it has not. backup: empty for other hosts."""
    if not backup.get("snapshot"):
        return {"msg": backup["failed_with"]} if backup.get("failed_with") else {}
    return {"snapshot": backup["snapshot"], "manifest": backup["manifest"], "voters": backup["voters"]}


def salvageable(host: Host, asked: PerHost, disks: PerHost) -> list[str]:
    """Hosts with data whose member is not responding."""
    without = [*_quorum_state(host, asked, disks)["answering"], *ignored(host)]
    found = {name: disks[name].get("data") or {} for name in hosts(host)}
    return [name for name, member in found.items() if name not in without and member.get("has_data", True)]


def refuse_unsaved(host: Host, *, asked: PerHost, disks: PerHost, running: SavedByHost) -> dict[str, Any]:
    """Refuse to stop a responding member without a snapshot of it."""
    results = {name: running[name] for name in _quorum_state(host, asked, disks)["answering"]}
    unsaved = {
        name: found.get("msg", "no snapshot was attempted")
        for name, found in results.items()
        if "manifest" not in found and name not in ignored(host)
    }
    if unsaved and not host["ansible_check_mode"]:
        raise Refusal(
            "Cannot take a snapshot of a running etcd member",
            f"{json.dumps(unsaved)}; nothing was stopped",
            "fix these errors and run again; or stop etcd on that host, so that its data is read from disk; or "
            f"discard its data with -e etcd_rescue_ignore={','.join(unsaved)}",
        )
    return {"salvageable": salvageable(host, asked, disks)}


def salvage(host: Host, *, asked: PerHost, disks: PerHost) -> dict[str, Any] | None:
    """Options of etcd_salvage."""
    if host.name not in salvageable(host, asked, disks):
        return None
    return {"name": own(host)["name"], "data_dir": data_dir(host, disks[host.name])}


def _choice(host: Host, running: SavedByHost, salvaged: PerHost, disks: PerHost) -> dict[str, Any]:
    """The newest of the snapshots that the hosts saved."""
    kept = [name for name in hosts(host) if name not in ignored(host)]
    return etcd_rescue_choice(
        [{"host": name, "running": running[name], "salvaged": salvaged[name], "disk": disks[name]} for name in kept]
    )


def choose(host: Host, *, running: SavedByHost, salvaged: PerHost, disks: PerHost) -> dict[str, Any]:
    """The newest data; refuses to lose newer data that cannot be read. In check mode nothing was saved."""
    if host["ansible_check_mode"]:
        line = (
            "every member would be restored from the newest data; check mode does not read the data, so it stops here"
        )
        return {"host": "", "snapshot": "", "line": line}
    found = _choice(host, running, salvaged, disks)
    bootstrapped = listed(found["begun_anew"])
    if not found["host"] or found["ahead"]:
        raise Refusal(
            "The newest etcd data could not be saved",
            f"{found['host'] or 'no host'} saved revision {found['revision']}; {listed(found['ahead'], 'no other')} "
            f"has a higher one; errors: {json.dumps(found['failed'])}; ignored because they bootstrapped a new "
            f"cluster: {bootstrapped}",
            "make that disk readable, free enough space for a copy of its data there or in /var/lib/kubeops, and run "
            f"again; or discard its data with -e etcd_rescue_ignore={','.join(found['failed'])}. If no data is left, "
            "run the playbook restore_etcd with a snapshot",
        )
    revisions = {name: _revision(running[name], salvaged[name], disks[name]) for name in hosts(host)}
    split_brain.refuse_two_histories(found, revisions, ignored(host))
    line = (
        f"{found['host']} has the newest data, at revision {found['revision']}; ignored because they bootstrapped a "
        f"new cluster: {bootstrapped}; not readable: {json.dumps(found['failed']) if found['failed'] else 'none'}"
    )
    from_disks = any(salvaged[name].get("snapshot") for name in hosts(host))
    return {"host": found["host"], "snapshot": found["snapshot"], "line": line, "from_disks": from_disks}


def _revision(running: Saved, salvaged: Result, stored: Result) -> int:
    return int((running.get("manifest") or salvaged.get("manifest") or stored.get("data") or {}).get("revision", 0))


def refuse_older(host: Host, *, asked: PerHost, disks: PerHost, running: SavedByHost, salvaged: PerHost) -> None:
    """etcd may regain its quorum in the minutes between the snapshot and the stop."""
    state, found = _quorum_state(host, asked, disks), _choice(host, running, salvaged, disks)
    serving = state["quorum"] or _serving(host, asked)
    if serving or found["ahead"]:
        raise Refusal(
            "etcd regained its quorum while rescue_etcd was running, so the saved snapshot is out of date",
            f"a quorum on {listed(serving, 'no host')}; data newer than the saved revision {found['revision']} "
            f"on the disks of {listed(found['ahead'], 'no host')}; nothing was restored",
            "run the same playbook again; it starts from etcd's current data, and does not use that snapshot",
        )


STEPS: Steps = {
    "etcd_rescue_replacement": on_demand("etcd", "etcd_instance", replacement, disrupts=disruption),
}
