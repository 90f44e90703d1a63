# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the etcd_instance module."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from .._core import paths
from .._core.errors import KubeopsError
from .._core.module_call import Call
from .._core.plan import Plan
from .._core.runner import Runner
from .._etcd import ondisk, raft_snapshot
from .._etcd.access import CLIENT_PORT, PEER_PORT, url
from .._etcd.argspec import CONNECTION
from .._etcd.content import AGREES
from .._etcd.gateway import Gateway
from .._host.files.model import FileRequest, ServiceRequest
from .._host.files.transaction import Transaction
from .._operations.etcd_instance import plan, probe, versions
from .._operations.etcd_instance.act import Host
from .._operations.etcd_instance.daemon import Daemon, StaticPod, Unit

FILE_OPTIONS: dict[str, Any] = {
    "path": {"type": "path", "required": True},
    "content": {"type": "str", "required": True},
    "mode": {"type": "str", "default": "0644"},
}

UNIT = "etcd.service"
OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["present", "observed"], "default": "present"},
    "deployment": {"type": "str", "choices": ["systemd", "static_pod"], "default": "systemd"},
    "name": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
    "endpoints": {"type": "list", "elements": "str", "required": True},
    "first": {"type": "str", "default": ""},
    "replace": {"type": "bool", "default": False},
    "in_use": {"type": "bool", "default": True},
    "files": {"type": "list", "elements": "dict", "default": [], "options": FILE_OPTIONS},
    "settings": {"type": "dict", "default": {}},
    "binary": {"type": "path", "default": "/usr/local/bin/etcd"},
    "version": {"type": "str", "default": ""},
    "data_dir": {"type": "path", "default": paths.ETCD_DATA},
    "client_port": {"type": "int", "default": CLIENT_PORT},
    "peer_port": {"type": "int", "default": PEER_PORT},
    **{name: CONNECTION[name] for name in ("ca_file", "cert_file", "key_file")},
    "timeout": {"type": "int", "default": 180},
}


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify."""
    params, runner = module.params, Runner(module)
    if params["deployment"] == "static_pod":  # the manifest's data directory takes precedence
        params["data_dir"] = ondisk.places(ondisk.configured_flags(by_manifest=True), params["data_dir"])[0]
    host, wanted = _host(runner, params), _wanted(params)
    warnings = _versions(runner, params, host.cluster)
    changes, observed = host.observe()
    if module.check_mode:
        observed = plan.predicted(wanted, observed)
    compared = plan.to_compare(wanted, observed) if params["state"] == "present" else None
    if compared:
        observed = replace(observed, content=host.cluster.content(compared))
    observed = replace(observed, ahead=host.cluster.ahead(host.url, host.data_dir) if wanted.replace else 0)
    decided = plan.plan(wanted, observed)
    whole = _whole(changes, decided)
    warnings += host.cluster.alarms()
    found: dict[str, Any] = {
        "condition": plan.condition(wanted, observed, whole),
        "has_data": observed.has_data,
        "members": [member.as_dict() for member in observed.members or ()],
        "kept": host.kept,
        "warnings": warnings,
    }
    if params["state"] == "observed":
        return {"changed": False, "plan": [], **found}
    if module.check_mode and params["deployment"] == "systemd":
        broken = probe.broken_binaries(runner, params["binary"])
        found["findings"] = [{"message": f"{path} is missing or does not run"} for path in broken]
    for refused in decided.refusals:
        error = refused.as_error()
        error.details["has_data"] = observed.has_data
        raise error
    diff = [*host.files.result(changes)["diff"], decided.as_result()["diff"]]
    if whole.changed and not module.check_mode:
        if params["deployment"] == "systemd" and _prepared(runner, params["binary"], host, decided):
            return run(module)  # another member may have failed meanwhile
        host.carry_out(decided, changes)
        _verify(host, wanted)
    if compared and observed.content.verdict == AGREES:
        warnings.append(
            f"{wanted.name} was not replaced, because it is healthy and its data matches the other members'. To "
            "replace it anyway, stop etcd on its host (stacked etcd with the static_pods module), and run again. "
            f"Seen: {observed.content.seen}"
        )
    return {**whole.as_result(), **found, "diff": diff}


def _prepared(runner: Runner, binary: str, host: Host, decided: Plan) -> bool:
    """Do what the running member needs before it restarts with this binary, and return whether it needed anything."""
    if not any(step.action == plan.RESTART for step in decided.steps):
        return False
    installed, (voter, _silence) = probe.installed_version(runner, binary) or (), host.cluster.answering()
    return voter is not None and raft_snapshot.before_upgrade(
        host.cluster.at(host.url), host.data_dir, installed, voter
    )


def _whole(changes: Plan, decided: Plan) -> Plan:
    """Combine the file changes and the member's steps into one plan."""
    return replace(decided, steps=(*changes.steps, *decided.steps))


def _verify(host: Host, wanted: plan.Wanted) -> None:
    changes, observed = host.observe()
    left = _whole(changes, plan.plan(wanted, observed))
    if left.changed or left.refusals:
        raise KubeopsError(
            "the etcd member is not in the expected state after the change",
            seen="; ".join([step.reason for step in left.steps] + [refused.evidence for refused in left.refusals]),
            fix="check the etcd log on this host, then run again",
        )


def _versions(runner: Runner, params: dict[str, Any], cluster: probe.Cluster) -> list[str]:
    """Return warnings about settings; raises Refusal for an unsafe version change or an invalid setting."""
    if params["deployment"] == "static_pod":
        return []  # kubeadm manages the version
    wanted = probe.installed_version(runner, params["binary"]) or versions.parse(params["version"])
    if wanted is None:
        return []
    running = cluster.versions()
    own = url(params["address"], params["client_port"])
    if own not in running:
        stopped = probe.stopped_version(runner, UNIT, params["data_dir"])
        running |= {f"{params['name']} (not responding)": stopped} if stopped else {}
    for refused in [
        *versions.refusals(running, cluster.version(), wanted, params["settings"]),
        *probe.refused_settings(runner, params["binary"], params["settings"]),
    ]:
        raise refused.as_error()
    old = versions.experimental(params["settings"])
    return [f"etcd 3.7 removes {', '.join(old)}: use the non-experimental replacements"] if old else []


def _wanted(params: dict[str, Any]) -> plan.Wanted:
    # A static pod advertises what kubeadm wrote into its manifest.
    peer_url = url(params["address"], params["peer_port"]) if params["deployment"] == "systemd" else ""
    return plan.Wanted(params["name"], params["address"], peer_url, params["first"], params["replace"])


def _cluster(params: dict[str, Any]) -> probe.Cluster:
    urls = list(dict.fromkeys([*params["endpoints"], url(params["address"], params["client_port"])]))
    # The data to be discarded may be the cluster's last copy, if the responding member bootstrapped a new cluster.
    on_disk = ondisk.observe(params["data_dir"], identify=False).voters if params["replace"] else 0
    return probe.Cluster(Gateway("", params["ca_file"], params["cert_file"], params["key_file"]), urls, on_disk)


def _daemon(runner: Runner, params: dict[str, Any]) -> Daemon:
    peer_url = url(params["address"], params["peer_port"])
    if params["deployment"] == "static_pod":
        return StaticPod(params["name"], peer_url, params["in_use"])
    return Unit(runner, UNIT, params["name"], peer_url, paths.ETCD_BIRTH, float(params["timeout"]))


def _files(runner: Runner, params: dict[str, Any]) -> Transaction:
    files = [FileRequest(entry["path"], entry["content"], int(entry["mode"], 8)) for entry in params["files"]]
    unit = ServiceRequest(UNIT, "reported", enabled=True, start=False)
    return Transaction(runner, files, [unit] if files else [])


def _host(runner: Runner, params: dict[str, Any]) -> Host:
    return Host(
        cluster=_cluster(params),
        daemon=_daemon(runner, params),
        files=_files(runner, params),
        name=params["name"],
        url=url(params["address"], params["client_port"]),
        peer_url=url(params["address"], params["peer_port"]),
        data_dir=params["data_dir"],
        timeout=float(params["timeout"]),
    )
