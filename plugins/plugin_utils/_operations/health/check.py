# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""check_cluster: what is checked, and the report."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import fields
from pathlib import Path
from typing import Any, TypedDict

from ansible.errors import AnsibleError

from ....module_utils._core import clock
from ....module_utils._core.errors import Refusal
from ....module_utils._health.check import backups
from ....module_utils._health.check.node import SECTIONS
from ....module_utils._version.version import numbers
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.kubespray import names as kubespray
from ..._inventory.schema import BY_NAME
from ..._plan.decide import Change
from ..._rules.check import document, judge, protection, runs
from ..._rules.check.model import Limits, Seen
from ..._rules.check.rebuild import DIRECTORY
from ..._rules.migration import Migration
from ..._run import commands, migration, observed
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import NO_RESULTS, PerHost, Result
from ..._run.output_path import output_path
from ..._run.run_result import reported
from ..._run.step import Steps, cluster_step_on_demand, on_demand, procedure
from ..create import cluster
from ..etcd import backup_key, etcd
from ..etcd.etcd_backup_settings import etcd_backup_settings
from . import diagnosis, pod_test


class Start(TypedDict):
    """began: in seconds since 1970."""

    began: float


class Owner(TypedDict):
    """kubespray: both the cluster and the inventory are Kubespray's. compares: drift can be checked."""

    kubespray: bool
    compares: bool


def limits(host: Host) -> Limits:
    """The thresholds from the role's variables, which may be strings from the command line."""
    found = {}
    for limit in fields(Limits):
        name = f"check_cluster_{limit.name}"
        try:
            found[limit.name] = float(host[name])
        except (TypeError, ValueError) as error:
            raise Refusal(
                f"{name} is not a number", repr(host[name]), "write it without a unit, for example 80"
            ) from error
    return Limits(**found)


def begin(host: Host) -> Start:
    """Refuse invalid thresholds before any check, and return the start time."""
    limits(host)
    return {"began": clock.now().timestamp()}


def running_version(host: Host) -> dict[str, Any]:
    """The newest version that the control plane nodes run, for an inventory without kubeops_version."""
    for names in (host.group("control_plane"), host.group("workers")):
        kubelets = [(host.node_of(name).get("binaries") or {}).get("kubelet") or {} for name in names]
        if versions := [str(kubelet["version"]) for kubelet in kubelets if kubelet.get("version")]:
            return {"version": max(versions, key=numbers).removeprefix("v")}
    raise Refusal(
        "kubeops_version is not set, and the version cannot be read from the cluster",
        "no host of this run has a kubelet",
        "set kubeops_version, or include a node of the cluster in the run",
    )


def ownership(host: Host) -> Owner:
    """Who manages the cluster now."""
    nodes = (host.node_of(name).get("kubernetes") or {} for name in host["ansible_play_hosts"])
    theirs = bool(kubespray.control_planes(host["groups"]))
    by_kubespray = theirs and any(node.get("kubespray") for node in nodes)
    return {"kubespray": by_kubespray, "compares": not (by_kubespray or _migration(host))}


def _migration(host: Host) -> Migration | None:
    return migration.unfinished(host, map(host.node_of, host.group("control_plane")))


def cluster_options(host: Host) -> dict[str, Any]:
    """Options of cluster_health."""
    return {"expected": cluster.verification(host)}


def start_pods(
    control_planes: ControlPlanes, host: Host, options: Mapping[str, Any], *, plan: Result, cluster_health: Result
) -> dict[str, Any]:
    """A scheduled check creates nothing without a reason."""
    depth = host["cluster_verify_depth"]
    drifted = any(change["stage"] == "cni" and change["drift"] for change in plan.get("changes", ()))
    drifted = drifted or _migration(host) is not None
    if "versions" not in cluster_health or not (depth == "full" or (depth == "auto" and drifted)):
        return {}
    return pod_test.start(control_planes, host, options, api_host=cluster_health.get("control_plane", ""))


def node(host: Host, *, clusters: PerHost, started: PerHost = NO_RESULTS) -> dict[str, Any]:
    """Options of node_health."""
    endpoint = str(host.get("kubeops_endpoint") or "").rpartition(":")[0].strip("[]")
    external = host.name in host.group("etcd")
    groups = [name for name in ("control_plane", "workers", "etcd") if host.name in host.group(name)]
    cluster_health = clusters[host.name]
    members = [node["name"] for node in cluster_health["versions"]["nodes"]] if "versions" in cluster_health else []
    paths = diagnosis.path_options(host, cluster_health.get("targets"), members)
    return {
        "facts": {name: host.node.get(name) for name in SECTIONS if name in host.node},
        "disks": [str(host["etcd_data_dir"])] if external and host.get("etcd_data_dir") else [],
        "etcd_metrics": f"http://127.0.0.1:{host.get('etcd_metrics_port', 2381)}" if external else "",
        "certificates": {
            "warning": limits(host).certificate_warning,
            "groups": groups,
            "api_server_names": [*(host.get("kubeops_api_server_extra_sans") or ()), *([endpoint] if endpoint else ())],
            "node_addresses": cluster_nodes([host.name], host.hostvars)[0]["addresses"],
            "served": True,
        },
        "backup_directory": host["check_cluster_backup_directory"],
        "cluster_name": _backup_name(host),
        "target_credentials": _target_credentials(host),
        "paths": diagnosis.with_test_pods(host, paths, started[host.name]) or {},
    }


def _uploader(host: Host) -> str:
    """The host that reads the backup targets; empty if no etcd host takes part."""
    return next((name for name in etcd.hosts(host) if name in host.get("ansible_play_hosts", ())), "")


def _targets(variables: Mapping[str, Any]) -> list[dict[str, Any]] | None:
    """None if they are invalid, or need a secret that only the backup job has. The other checks must still run."""
    try:
        given = variables.get("etcd_backup_targets") or []
        return list(etcd_backup_settings({"retention": {}, "targets": given})["targets"])
    except AnsibleError:
        return None


def _target_credentials(host: Host) -> dict[str, Any]:
    targets = _targets(host.variables) if host.name == _uploader(host) else None
    if not targets:
        return {}
    name = host.get("etcd_backup_cluster_name") or _backup_name(host) or BY_NAME["kubeops_cluster_name"].default
    proxy = {option: host.setting(f"kubeops_{option}") for option in ("https_proxy", "no_proxy")}
    return {"targets": targets, "cluster_name": name, **proxy}


def _backup_settings(host: Host) -> set[str]:
    """What the inventory says about backups. The targets are not templated, see _targets."""
    given = observed.raw(host.hostvars, _uploader(host) or host.name)
    applies = {
        "targets": given.get("etcd_backup_targets"),
        "no_timer": host.get("etcd_backup_timer") == "absent",
        "production": host.get("kubeops_environment") == "production",
    }
    return {name for name, value in applies.items() if value}


def _on_controller(host: Host) -> dict[str, Any]:
    """The controller's backups, and the public keys of its backup keys. failed: why they could not be read."""
    directory = host.get("etcd_backup_controller_directory") or output_path(host.variables, "snapshots") or DIRECTORY
    try:
        found = backups.in_directory(str(Path(directory).expanduser()), _backup_name(host))
        return {"backups": found, "keys": sorted(backup_key.saved(host))}
    except OSError as error:
        return {"failed": [f"the controller: {error}"]}


def _backup_name(host: Host) -> str:
    """Empty, for any name, if only the cluster knows its name: backup_etcd does not read it from there."""
    kept = host.live.get("kept", {}).get(host.name, {})
    return "" if "kubeops_cluster_name" in kept else str(host.setting("kubeops_cluster_name"))


def _declined(host: Host, name: str) -> list[str]:
    """Values that the run has taken from the cluster are no decision of the user."""
    kept, variables = host.live.get("kept", {}).get(name, {}), host.hostvars[name]
    given = [variable for variable in protection.VARIABLES if variable in variables and variable not in kept]
    return list(protection.declined({variable: variables[variable] for variable in given}))


def report(
    host: Host,
    *,
    start: Start,
    owner: Owner,
    plan: Result,
    cluster_health: Result,
    patches: Result,
    node_health: PerHost,
    started: PerHost = NO_RESULTS,
) -> dict[str, Any]:
    """The report as lines, data and file contents, and the checks that fail the run."""
    hosts = unique(host.group("control_plane"), host.group("workers"), host.group("etcd"))
    took_part = [name for name in hosts if name in host["ansible_play_hosts_all"]]
    answers = {name: node_health[name] for name in took_part}
    now = clock.now()
    probes = {name: answer["health"]["paths"] or () for name, answer in answers.items() if "health" in answer}
    seen = Seen(
        now=now,
        cluster=cluster_health if "versions" in cluster_health or "notes" in cluster_health else {},
        why=" ".join(str(cluster_health.get("msg") or "").split()),
        nodes={name: answer["health"] for name, answer in answers.items() if "health" in answer},
        names={name: cluster_nodes([name], host.hostvars)[0]["name"] for name in took_part},
        changes=[Change(**change) for change in plan["changes"]] if "changes" in plan else None,
        not_reached=[name for name, answer in answers.items() if "health" not in answer],
        etcd_hosts=etcd.hosts(host) if etcd.stacked(host) else host.group("etcd"),
        kubespray=bool(owner.get("kubespray")),
        backup_settings=_backup_settings(host),
        controller=_on_controller(host),
        patches=patches["rows"],
        pod_test=pod_test.outcome(host, started[host.name], probes),
        migration=_migration(host),
        half_changed=[name for name in took_part if (host.node_of(name).get("migration") or {}).get("pending")],
        commands=commands.of_run(),
        declined={name: _declined(host, name) for name in took_part},
    )
    made = document.Document(
        cluster=str(host.setting("kubeops_cluster_name")),
        checked_at=f"{now:%Y-%m-%dT%H:%M:%SZ}",
        seconds=round(now.timestamp() - start["began"], 1),
        hosts=tuple(seen.nodes),
        not_reached=tuple(seen.not_reached),
        checks=tuple(judge.check(seen, limits(host))),
        patches=tuple(seen.patches),
        uid=str(seen.cluster.get("uid", "")),
        runs=runs.of(seen),
    )
    due = document.due(made, host["check_cluster_fail_on"])
    return {
        **reported(
            "check",
            cluster=made.cluster,
            status=made.status,
            due=len(due),
            not_reached=list(made.not_reached),
            file=host["check_cluster_dest"],
        ),
        "shown": [*document.lines(made), "", *patches["lines"]],
        "data": made.as_dict(),
        "written": {
            host["check_cluster_dest"]: made.as_json(),
            host["check_cluster_metrics"]: document.metrics(made, now.timestamp()),
        },
        "due": due,
    }


STEPS: Steps = {
    "node_health": on_demand("check_cluster", "node_health", node),
    "check_pods": procedure("check_cluster", start_pods),
    "cluster_health": cluster_step_on_demand("check_cluster", "cluster_health", cluster_options, patience=0),
}
