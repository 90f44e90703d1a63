# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a stop and a start need to know about the cluster's machines, and refusals in the first play."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence
from typing import Any, TypedDict

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._host import static_pods
from ....module_utils._host.systemd import hold
from ....module_utils._kubeadm.local_health import API_SERVER
from ....module_utils._pki.expected_certificates import OPERATOR
from ....module_utils._version.releases import OLDEST_MANAGED
from ....module_utils._version.version import Minor
from ..._inventory.playbooks import BY_NAME
from ..._plan.decide import Change
from ..._rules import migration
from ..._rules.inventory.rules_version import TO_OLDEST_MANAGED
from ..._run import commands
from ..._run.cluster_lock import LOGIN_FAILED
from ..._run.control_plane import GROUP, ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import PerHost, Result
from ..._run.step import Steps, procedure
from ..create.control_plane import ETCD_CLIENT

GROUPS = ("control_plane", "workers", "etcd", "load_balancers")
HELD, RESTORING, RELEASED = "kubeops-held", "kubeops-restoring", "kubeops-released"
VERSION = "kubeops-version="
# The rest of the output is the record.
MIGRATING = "kubeops-migrating"
# A shell command is faster than a module, and a new machine needs no Python for it. Such a machine prints nothing.
PROBE = (
    f"if [ -e {paths.KUBELET_CONF} ]; then "
    f"if [ -e {hold.DROP_IN.format('kubelet')} ]; then echo {HELD}; "
    f"elif [ -e {static_pods.stopped_manifest(API_SERVER)} ] && [ ! -e {static_pods.manifest(API_SERVER)} ]; "
    f"then echo {RESTORING}; else echo {RELEASED}; "
    f"sed -n 's/^ *image: .*:v\\(1\\.[0-9][0-9]*\\)\\..*/{VERSION}\\1/p' "
    f"{static_pods.manifest(API_SERVER)} 2>/dev/null; "
    f"if [ -e {paths.MIGRATION} ]; then echo {MIGRATING}; cat {paths.MIGRATION}; fi; fi; fi"
)


class Reachable(TypedDict):
    """present: the hosts that have responded. absent: the others."""

    present: list[str]
    absent: list[str]


def of_cluster(host: Host) -> list[str]:
    """All Linux hosts."""
    return unique(*map(host.group, GROUPS))


def reachable(host: Host, *, seen: PerHost) -> Reachable:
    """Refuse if no host has responded: the run would succeed and have done nothing."""
    present = [name for name in host["ansible_play_hosts"] if "services" in seen[name]]
    if not present:
        raise Refusal(
            "no machine is reachable",
            some([f"{name}: {seen[name].get('msg')}" for name in host["ansible_play_hosts"]], 3),
            "power the machines on, or correct the inventory",
            rule="power.unreachable",
        )
    return {"present": present, "absent": [name for name in of_cluster(host) if name not in present]}


def certificates(checked: Result, *, authorities: bool = False) -> list[Result]:
    """The CAs in a result of cert_check, or the certificates that this collection renews."""
    found = [row for row in checked.get("certificates", ()) if row["certificate"]]
    if authorities:
        return [row for row in found if row["certificate"]["is_ca"]]
    # cert_check takes the client certificate for any external etcd as the operator's.
    ours = [row for row in found if row["managed_by"] != OPERATOR or row["path"] == ETCD_CLIENT["cert_file"][0]]
    return [row for row in ours if not row["certificate"]["is_ca"]]


def changes(stage: str, rows: Iterable[tuple[Sequence[str], str, str]]) -> list[dict[str, Any]]:
    """Lines of a plan, from hosts, change and reason."""
    return [
        Change(stage, name, change, reason, seconds=120, drift=False).as_dict()
        for names, change, reason in rows
        for name in names
    ]


def refuse_stopped(nodes: ControlPlanes, host: Host, options: Result) -> Result:
    """Refuse if stop_cluster or a restore has stopped every reachable control plane node, or the cluster is too old.

    In a running cluster, one is asked. So a machine that has missed the start blocks nothing, not even its own removal.
    An unfinished migration is refused too, or its record is returned as `migration`.
    """
    held, restoring, declared = [], [], BY_NAME.get(options.get("playbook", ""))
    for name in sorted(host.group(GROUP), key=lambda member: member not in host["ansible_play_hosts"]):
        try:
            state, __, record = nodes.shell(name, shlex.join(["sh", "-c", PROBE])).partition(MIGRATING)
        except KubeopsError as error:  # the playbook reports the host, if it needs it
            if LOGIN_FAILED.search(error.seen):
                break  # more attempts could lock the account
            continue
        if RELEASED in (words := state.split()):
            if declared is None or declared.refuses_too_old:
                refuse_too_old(name, words)
            if declared is None or declared.refuses_migration:
                refuse_migration(record)
            return {"migration": record} if record else {}
        held += [name] if HELD in words else []
        restoring += [name] if RESTORING in words else []
    if declared and not declared.refuses_stopped:
        return {}
    if held:
        raise Refusal(
            "the cluster is stopped",
            f"stop_cluster has stopped {some(held)}",
            f"start it, then run this playbook again: {commands.of_run().playbook('start_cluster')}",
            rule="power.stopped",
        )
    if restoring and not (declared and declared.while_restoring):
        raise Refusal(
            "a restore or rescue of etcd has not finished, so its members may have different data",
            f"it has stopped the API server on {some(restoring)}, whose manifest is in {static_pods.STOPPED}",
            "wait for it; if it was interrupted, run the same restore_etcd or rescue_etcd command again",
            rule="restore.unfinished",
        )
    return {}


def refuse_migration(record: str) -> None:
    """record: the text of a control plane node's file; empty without one."""
    if found := migration.of_records([record]):
        raise Refusal(
            "a migration is unfinished, and this playbook cannot work with nodes in two states",
            found.text,
            found.advice(commands.of_run()),
            rule="migration.unfinished",
        )


def refuse_too_old(name: str, words: Sequence[str]) -> None:
    """words: what PROBE printed on this control plane node."""
    for line in (Minor.parse(word.removeprefix(VERSION)) for word in words if word.startswith(VERSION)):
        if line < OLDEST_MANAGED:
            raise Refusal(
                f"this playbook needs Kubernetes {OLDEST_MANAGED} or newer",
                f"the API server on {name} has version {line}",
                f"{TO_OLDEST_MANAGED}. Until then, use the checks, backup_etcd and recover_certificates",
                rule="version.too_old",
            )


STEPS: Steps = {"refuse_stopped": procedure("maintenance", refuse_stopped)}
