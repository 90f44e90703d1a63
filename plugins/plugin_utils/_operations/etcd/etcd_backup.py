# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans and steps of the etcd_backup role, and the settings of its timer."""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd import choice, unmanaged
from ....module_utils._etcd.retention import is_unproven
from ....module_utils._etcd.ship import status, unit
from ....module_utils._operations.etcd_instance.unit import SETTINGS
from ..._run import commands
from ..._run.host import Host, named
from ..._run.inputs import PerHost, Result
from ..._run.output_path import warn_if_lost
from ..._run.run_result import reported
from . import etcd
from .etcd_backup_settings import etcd_backup_settings
from .etcd_rescue_quorum import etcd_rescue_quorum

# Time span units from https://www.freedesktop.org/software/systemd/man/latest/systemd.time.html, seconds and larger. M
# means months.
_MINUTES = "minutes?|min|m"
_LONGER = "hours?|hr|h|days?|d|weeks?|w|months?|M|years?|y"
_NEXT = r"( |$|(?=\d))"
SPAN = re.compile(rf"(\d+ ?(seconds?|sec|s|{_MINUTES}|{_LONGER}){_NEXT})+")
FIVE_MINUTES = re.compile(rf"(^|\D)0*(([5-9]|[1-9]\d+) ?({_MINUTES})|[1-9]\d* ?({_LONGER})){_NEXT}")
# Bech32, or an SSH public key: https://github.com/C2SP/C2SP/blob/main/age.md
RECIPIENT = re.compile(r"age1[0-9a-z]{58,}|ssh-(ed25519|rsa) [A-Za-z0-9+/=]+( .*)?")


def _unmanaged(installed: Result) -> unmanaged.Member | None:
    """The member that another tool installed on a host of the etcd group, from lines of the form FILE:TEXT."""
    lines = installed.get("stdout_lines") or ()
    if any(line.startswith(f"{SETTINGS}:") for line in lines):
        return None
    text = "\n".join(line.partition(":")[2] for line in lines)
    return unmanaged.from_manifest(text) or unmanaged.from_environment(text)


def _members(host: Host, installed: PerHost) -> dict[str, Mapping[str, Any]]:
    """Each host's member, with its name and client URL."""
    others = {name: _unmanaged(installed[name]) for name in host.group("etcd")}
    return {one["host"]: vars(other) if (other := others.get(one["host"])) else one for one in etcd.members(host)}


def connection(host: Host, *, installed: PerHost) -> dict[str, Any]:
    """Like etcd.connection. Only backups use another tool's client certificate, because they do not change etcd."""
    other = _unmanaged(installed[host.name]) if etcd.external(host) else None
    if other is None:
        return etcd.connection(host)
    return {"endpoints": [member["client_url"] for member in _members(host, installed).values()], **other.client}


def saved(host: Host, *, installed: PerHost) -> dict[str, Any]:
    """Return the etcd_snapshot options that a run shares with the timer."""
    same = ("cluster_name", "directory", "canary", "bin_dir", "compression", "encryption")
    recipients = unit.RECIPIENTS if _recipients(host) else ""
    default = recipients if host["etcd_backup_encryption"] == "age" else ""
    version = str(host.get("kubeops_version") or "").removeprefix("v")
    return {
        **{name: host[f"etcd_backup_{name}"] for name in same},
        **connection(host, installed=installed),
        "kubernetes_version": f"v{version}" if version else "",
        "encryption_file": host["etcd_backup_encryption_file"] or default,
        "recipients_file": recipients,
    }


def _recipients(host: Host) -> list[str]:
    return [one.strip() for one in named(host.get("etcd_backup_recipients"))]


def recipients_file(host: Host) -> dict[str, Any]:
    """The public keys of complete backups."""
    return {"files": [{"path": unit.RECIPIENTS, "content": "".join(f"{one}\n" for one in _recipients(host))}]}


def keys_service(_host: Host) -> dict[str, Any]:
    """The service that keeps the sealed keys in an external etcd up to date."""
    return {
        "files": [{"path": unit.KEYS_SERVICE, "content": unit.KEYS_UNIT}],
        "services": [{"name": "kubeops-etcd-keys", "enabled": True, "when_changed": [unit.KEYS_SERVICE]}],
    }


def places(host: Host) -> dict[str, Any]:
    """Return the destinations of a snapshot; raises Refusal if there are none."""
    due = {"controller": host.passed("etcd_backup_controller_directory"), "places": host["etcd_backup_targets"]}
    if not any(due.values()):
        raise Refusal(
            "No backup destination is configured",
            "etcd_backup_targets and etcd_backup_controller_directory are empty",
            "set one of them (docs/etcd.md)",
        )
    return {"parts": [name for name, is_due in due.items() if is_due], "unproven": []}


def without_timer(_host: Host) -> dict[str, Any]:
    """Remove the timer's units, settings and program."""
    gone = (unit.TIMER, unit.SERVICE, unit.KEYS_SERVICE, unit.SETTINGS, unit.PROGRAM)
    return {"files": [{"path": path, "state": "absent", "backup": False} for path in gone]}


def timer(host: Host, *, installed: PerHost) -> dict[str, Any]:
    """The timer's units and settings."""
    units = unit.files(host["etcd_backup_timer_interval"], host["etcd_backup_timer_delay"])
    settings = json.dumps(timer_settings(host, installed), indent=4, sort_keys=True)
    private = {"path": unit.SETTINGS, "content": settings, "mode": "0600", "secret": True, "backup": False}
    return {
        "files": [private, *({"path": path, "content": text} for path, text in units.items())],
        "services": [{"name": "kubeops-etcd-backup.timer", "enabled": True, "when_changed": [unit.TIMER]}],
    }


def inherited(host: Host) -> dict[str, Any]:
    """The unit that a joining control plane node needs if one of its peers has it. Other nodes have no peers."""
    nodes, joining = host.group("control_plane"), host.joining
    if joining is None:
        states = {name: host.node_of(name).get("kubernetes", {}).get("state", "complete") for name in nodes}
        joining = [name for name, state in states.items() if state != "complete"]
    return {
        "peers": [name for name in nodes if name not in joining] if host.name in joining else [],
        "unit": unit.KEYS_SERVICE if host.group("etcd") else unit.TIMER,
        "command": commands.of_run().playbook("backup_etcd", etcd_backup_timer="present"),
    }


def timer_settings(host: Host, installed: PerHost) -> dict[str, Any]:
    """As module_utils/_etcd/ship/unattended.py reads them."""
    settings = {
        **saved(host, installed=installed),
        "endpoints": sorted(connection(host, installed=installed)["endpoints"]),
        "schedule": host["etcd_backup_timer_schedule"],
        "prove": True,
        "image": "",
        "member": _members(host, installed)[host.name]["name"],
        "host": host.name,
        **{name: host[f"etcd_backup_{name}"] for name in ("retention", "targets", "metric_directory")},
        **{name: host.setting(f"kubeops_{name}") for name in ("https_proxy", "no_proxy")},
    }
    return etcd_backup_settings(settings)


def refuse(host: Host) -> None:
    """Validate the cluster's name, the timer's time spans, the recipients and the controller directory.

    systemd silently ignores an invalid span, and reads a bare number as seconds. Ansible modules resolve relative paths
    against different directories, so a snapshot could end up where others can read it.
    """
    name = "kubeops_cluster_name"
    if host.get(name) == "" and host["etcd_backup_cluster_name"] == host.setting(name):
        fix = f"set {name}, or remove it to get the default"
        raise Refusal("The cluster's name has no value", fix=fix, rule="variables.blank")
    interval, delay = host["etcd_backup_timer_interval"], host["etcd_backup_timer_delay"]
    fits = SPAN.fullmatch(str(interval)) and FIVE_MINUTES.search(str(interval)) and SPAN.fullmatch(str(delay))
    if host.passed("etcd_backup_timer") == "present" and not fits:
        raise Refusal(
            "The backup timer's interval or delay is invalid",
            f"etcd_backup_timer_interval is {json.dumps(interval)}, etcd_backup_timer_delay is {json.dumps(delay)}",
            "use time spans with units, such as 12h, 1h 30min or 30s; the interval needs a component of at least 5min",
        )
    if wrong := [str(at) for at, one in enumerate(_recipients(host), 1) if not RECIPIENT.fullmatch(one)]:
        raise Refusal(
            "etcd_backup_recipients must list public keys",
            f"entry {', '.join(wrong)} is not one. It is not shown, because it may be a private key",
            "use the line that age-keygen -y FILE prints, which starts with age1",
        )
    directory = str(host.passed("etcd_backup_controller_directory") or "")
    if directory and not directory.startswith(("/", "~")):
        raise Refusal(
            "Copies on the controller need an absolute path",
            f"etcd_backup_controller_directory is {json.dumps(directory)}",
            "start it with / or ~/",
        )
    if directory:
        warn_if_lost(directory)


def taker(host: Host, *, asked: PerHost, installed: PerHost) -> dict[str, Any]:
    """Choose the host that takes the snapshot, from the first response that saw a quorum, if any.

    A partitioned member sees no quorum, and has outdated data. Members that a restore has left out may have a quorum.
    """
    asked = {name: asked[name] for name in host["ansible_play_hosts"]}
    least = choice.min_revision(one.get("revision", 0) for one in asked.values() if one.get("quorum_lost") is False)
    current = [name for name, answer in asked.items() if answer.get("revision", 0) >= least]
    found = etcd_rescue_quorum([{"host": name, "asked": asked[name]} for name in current])
    answering = found["quorum"] or found["answering"]
    if not answering:
        replies = {name: answer.get("msg", "no reason") for name, answer in asked.items()}
        raise KubeopsError(
            "No host can get the etcd member list", json.dumps(replies), "fix the error on at least one of these hosts"
        )
    member, leader = asked[answering[0]]["member"]["name"], asked[answering[0]]["leader"]
    able = {name: one["name"] for name, one in _members(host, installed).items() if name in answering}
    chosen = choice.taker(member, leader, able)
    return {"host": chosen, "member": member, "beside_leader": able[chosen] == leader != member}


def parts(host: Host, *, taken: Result, chosen: str) -> dict[str, Any]:
    """Return this host's steps after the snapshot; in check mode, as far as they can be predicted.

    Retention comes first, so that a slow target cannot cause this disk to fill up. unproven: why the test restore could
    not run. chosen: the host that was to take the snapshot.
    """
    timer_state = host.passed("etcd_backup_timer")
    there = "snapshot" in taken
    foreseen = host["ansible_check_mode"] and chosen == host.name
    due = {
        "retention": True,
        "controller": there and host.passed("etcd_backup_controller_directory"),
        "places": (there or foreseen) and host["etcd_backup_targets"],
        "metric": there and host["etcd_backup_metric_directory"],
        f"timer_{timer_state}": timer_state != "unchanged",
    }
    directory = host.passed("etcd_backup_controller_directory")
    places = len(host["etcd_backup_targets"]) + bool(directory)
    line = status.line(taken["snapshot"], taken["manifest"], places) if there else ""
    if there and directory:
        line += f", on the controller as {directory.rstrip('/')}/{posixpath.basename(taken['snapshot'])}"
    return {
        "parts": [name for name, is_due in due.items() if is_due],
        "unproven": [taken["msg"]] if is_unproven(taken.get("manifest") or {}) else [],
        "line": line,
    }


def outcome(host: Host, *, taken: Result, failures: Sequence[str]) -> dict[str, Any]:
    """Return the result for workflows. complete: any requested test restore passed, and all copies exist."""
    manifest = taken["manifest"]
    directory = host.passed("etcd_backup_controller_directory")
    return reported(
        "backup",
        cluster=manifest["cluster_name"],
        host=host.name,
        snapshot=taken["snapshot"],
        file=posixpath.join(directory, posixpath.basename(taken["snapshot"])) if directory else "",
        taken_at=manifest["taken_at"],
        size=manifest["size"],
        proven=bool(manifest.get("proof")),
        complete=not failures,
    )


def metrics(host: Host, *, taken: Result, failures: Sequence[str]) -> dict[str, Any]:
    """Return the metric files. The metrics of the last success are kept if this backup failed."""
    texts = status.files(host["etcd_backup_metric_directory"], taken["manifest"], success=not failures)
    return {"files": [{"path": path, "content": text, "backup": False} for path, text in texts.items()]}
