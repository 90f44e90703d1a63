# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of a rotation of CAs and the service account key."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, TypedDict, cast

from ....module_utils._core.errors import Refusal
from ....module_utils._kube.static_pod import KUBERNETES
from ....module_utils._operations.ca_rotation import model, report
from ....module_utils._operations.ca_rotation.report import ORDER, PUBLISHED, WITHDRAWN
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.maintenance import WHOLE_NODE, Disruption, DryRun, of_plan
from ..._run.step import Steps, on_demand
from ..upgrade.upgrade import availability
from ..windows.linux_only import refuse_windows

# The controller's admin.conf must trust both CAs before the new one signs, and be reissued before the old one is
# removed. Afterwards it trusts only the new CA.
COPIED = (PUBLISHED, model.SIGNED, WITHDRAWN)
# By stage, if one run replaces the CAs of the cluster and of etcd. Any other rotation needs a dry run to find out.
RESTARTED = {model.TRUSTED: WHOLE_NODE, model.SIGNED: KUBERNETES, model.DROPPED: WHOLE_NODE}


class Started(TypedDict):
    """holder: the control plane that has the new CAs and keys. left: those that are due, but wait for a later run."""

    authorities: list[str]
    holder: str
    left: list[str]


def start(host: Host, *, found: PerHost) -> Started:
    """Which CAs and keys are rotated, and the control plane that has the new ones."""
    control_planes = host.group("control_plane")
    results = {name: found[name] for name in control_planes}
    started = cast("Started", report.start(control_planes, results))
    selected = {authority["name"] for result in results.values() for authority in result.get("authorities", ())}
    if model.SERVICE_ACCOUNT in selected - {*started["authorities"]} and not host["rotate_ca_made_before"]:
        raise Refusal(
            "the service account key does not expire, so rotate_ca_made_before must say when it is due",
            seen="rotate_ca_authorities has sa, and rotate_ca_made_before is empty",
            fix="set rotate_ca_made_before to today's date, as YYYY-MM-DD",
            rule="sa_made_before",
        )
    if started["authorities"]:
        refuse_windows(host, "rotate_ca")
    return started


def progress(host: Host, *, started: Started, cluster: Result, seen: PerHost) -> dict[str, Any]:
    """The stage of every node, and the reasons not to continue."""
    control_planes, present = host.group("control_plane"), host["ansible_play_hosts"]
    hosts = [*control_planes, *host.group("workers")]
    results = {name: seen[name] for name in hosts if name in present}
    left_out = [name for name in hosts if name not in present]
    nodes = cluster["ansible_facts"]["kubeops_cluster"]["nodes"]
    compared = report.report(started, results, control_planes, left_out, nodes)
    return {**compared, "upcoming": upcoming(started["authorities"], results.values(), host["rotate_ca_until"])}


def upcoming(authorities: Sequence[str], nodes: Iterable[Result], until: str) -> list[str]:
    """The authorities for which this run may restart pods. It does not once a node has dropped the old one."""
    if ORDER.index(until) < ORDER.index(PUBLISHED):
        return []
    found = [authority for node in nodes for authority in node.get("authorities", ())]
    past = {authority["name"] for authority in found if authority["reached"] == model.DROPPED}
    return [name for name in (model.CLUSTER, model.SERVICE_ACCOUNT) if name in authorities and name not in past]


def stage(host: Host, *, started: Started) -> dict[str, Any]:
    """What this stage does on a host.

    going: a rotation is in progress, so API availability is measured.
    due: the stage runs, with the task file `tasks`.
    copied: the controller's admin.conf is updated after the last control plane.
    tokens: the old service account key is about to be dropped from the first node.
    """
    name, authorities, hosts = host["rotate_ca_stage"], started["authorities"], host["ansible_play_hosts_all"]
    going = name in report.stages_of(authorities) and not host["ansible_check_mode"]
    due = going and ORDER.index(name) <= ORDER.index(host["rotate_ca_until"])
    return {
        "going": going,
        "due": due,
        "tasks": "cluster" if name in (PUBLISHED, WITHDRAWN) else "node",
        "copied": due and name in COPIED and host.name == hosts[-1] and bool(host["rotate_ca_kubeconfig_dest"]),
        "tokens": due and name == model.DROPPED and model.SERVICE_ACCOUNT in authorities and host.name == hosts[0],
    }


def node_stage(host: Host, *, started: Started) -> dict[str, Any]:
    """Options of ca_rotation."""
    same = ("stage", "ends_within", "valid_for", "ca_valid_for", "kubeconfigs", "key_type")
    chosen = {"authorities": started["authorities"], "holder": started["holder"]}
    return {**chosen, **{name: host[f"rotate_ca_{name}"] for name in same}}


def disruption(host: Host, dry_run: DryRun, *, seen: Result) -> Disruption | None:
    """Stages that restart etcd or the API server. seen: the node before the first stage of this run."""
    name = host["rotate_ca_stage"]
    if name not in (*RESTARTED, model.SWITCHED) or host.name not in host.group("control_plane"):
        return None
    untouched = {
        authority["name"] for authority in seen.get("authorities", ()) if authority["reached"] == model.NOTHING
    }
    if name in RESTARTED and untouched >= {model.CLUSTER, model.ETCD}:
        return Disruption(RESTARTED[name])
    return of_plan(dry_run())


def clients(host: Host, *, probe: Result) -> dict[str, str]:
    """The API availability during the rotation."""
    return {"text": availability(probe, host.group("control_plane")[0])}


STEPS: Steps = {
    "ca_rotation_stage": on_demand("rotate_ca", "ca_rotation", node_stage, disrupts=disruption),
}
