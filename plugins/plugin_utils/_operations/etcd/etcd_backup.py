# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans and steps of the etcd_backup role, and the settings of its timer."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cache
from typing import Any

import yaml
from ansible.errors import AnsibleError, AnsibleFilterError

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd import bech32, choice, unmanaged
from ....module_utils._operations.etcd_instance.unit import SETTINGS
from ..._run import node_program, observed
from ..._run.host import ROLES, Host, named, unique
from ..._run.inputs import PerHost, Result
from ..._run.output_path import warn_if_lost
from ..._run.run_result import reported
from ..._run.step import RoleStep, Steps
from ..create import old_copies, protection
from . import backup_key, etcd
from .etcd_backup_settings import etcd_backup_settings
from .etcd_rescue_quorum import etcd_rescue_quorum

ROLE = "etcd_backup"
MODULE_UTILS = ROLES.parent / "plugins/module_utils"
_SAME = ("directory", "canary", "bin_dir", "compression", "encryption", "encryption_file", "recipients", "retention")
# The variable of each setting that a timer keeps until that variable is set.
VARIABLES = {
    **{name: f"etcd_backup_{name}" for name in (*_SAME, "targets", "metric_directory")},
    "schedule": "etcd_backup_timer_schedule",
    "interval": "etcd_backup_timer_interval",
    "delay": "etcd_backup_timer_delay",
    **{name: f"kubeops_{name}" for name in ("https_proxy", "no_proxy")},
}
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


def members(host: Host, installed: PerHost) -> dict[str, Mapping[str, Any]]:
    """Each host's member, with its name and client URL. installed: see etcd_backup_share.share."""
    others = {name: _unmanaged(installed.get(name, {})) for name in host.group("etcd")}
    return {
        member["host"]: vars(other) if (other := others.get(member["host"])) else member
        for member in etcd.members(host)
    }


def connection(host: Host, *, installed: PerHost) -> dict[str, Any]:
    """Like etcd.connection. Only backups use another tool's client certificate, because they do not change etcd."""
    if given := host.get("__etcd_backup_connection"):
        return dict(given)
    other = _unmanaged(installed.get(host.name, {})) if etcd.external(host) else None
    if other is None:
        return etcd.connection(host)
    return {"endpoints": [member["client_url"] for member in members(host, installed).values()], **other.client}


class _OtherVariables(Mapping[str, Any]):
    """The task's variables, with the backup variables in which another host differs."""

    def __init__(self, host: Host, name: str) -> None:
        self._host, self._name = host, name
        self._ours, self._theirs = (observed.raw(host.hostvars, owner) for owner in (host.name, name))

    def __getitem__(self, key: str) -> Any:
        if key == "inventory_hostname":
            return self._name
        if key.startswith("etcd_backup_") and key in self._theirs and self._theirs[key] != self._ours.get(key):
            return self._host.hostvars[self._name][key]
        return self._host[key]

    def __iter__(self) -> Iterator[str]:
        return iter(self._host.variables)

    def __len__(self) -> int:
        return len(self._host.variables)


def as_host(host: Host, name: str) -> Host:
    """Another host, for a task that runs once."""
    return host if name == host.name else replace(host, variables=_OtherVariables(host, name))


@cache
def _defaults() -> dict[str, Any]:
    return dict(yaml.safe_load((ROLES / ROLE / "defaults/main.yml").read_text(encoding="utf-8")))


def targets(host: Host) -> Any:
    """None if they use a variable that this run lacks, such as the credential of another AWX template."""
    try:
        return host["etcd_backup_targets"]
    except AnsibleError:
        return None


def kept(host: Host, names: Iterable[str]) -> list[str]:
    """Those of the timer's settings for which this run has no variable."""

    def is_set(variable: str) -> bool:
        if variable == "etcd_backup_targets" and targets(host) is None:
            return False
        return host.in_inventory(variable) or host.get(variable) != _defaults().get(variable)

    return [name for name in names if not is_set(VARIABLES[name])]


def recipients(host: Host) -> list[str]:
    """The user's public keys."""
    return sorted(key.strip() for key in named(host.get("etcd_backup_recipients")))


def settings(host: Host, installed: PerHost) -> dict[str, Any]:
    """The timer's settings, see module_utils/_etcd/ship/settings.py. Raises Refusal if they are invalid."""
    shared = {"recipients": recipients(host), "external": etcd.external(host)}
    member = members(host, installed).get(host.name)
    if member is None:
        return shared
    reach = connection(host, installed=installed)
    found = {
        **{name: host.get(variable) for name, variable in VARIABLES.items() if name != "targets"},
        **{name: host.setting(f"kubeops_{name}") for name in ("https_proxy", "no_proxy")},
        **shared,
        **reach,
        "endpoints": sorted(reach["endpoints"], key=lambda url: (url != member["client_url"], url)),
        "targets": targets(host) or [],
        "cluster_name": host["etcd_backup_cluster_name"],
        "member": member["name"],
        "host": host.name,
        "old_copies": old_copies.retention(host),
        "prove": True,
        "image": "",
        "kubernetes_version": "",
    }
    try:
        return etcd_backup_settings(found)
    except AnsibleFilterError as error:
        raise Refusal("The backup settings are invalid", str(error), "correct them (docs/backup_targets.md)") from error


def timer_state(host: Host) -> str:
    """Without a variable, backup_etcd leaves the timer alone, and so does a cluster whose etcd is managed by others."""
    state = str(host.passed("etcd_backup_timer"))
    if state != "present":
        return state
    on_request = host.get("__etcd_backup_timer_on_request") or not (etcd.stacked(host) or etcd.external(host))
    return "unchanged" if on_request and not host.in_inventory("etcd_backup_timer") else state


def unsigned(host: Host) -> dict[str, bool]:
    """The setting with which a run without a signed plan cannot lower the timer's protection."""
    return {"unsigned": True} if host.get("kubeops_approvers") else {}


def pruning(host: Host) -> dict[str, Any]:
    """Options of etcd_backup to remove this host's old backups."""
    try:
        rules = etcd_backup_settings({"retention": host["etcd_backup_retention"], "targets": []})["retention"]
    except AnsibleFilterError as error:
        raise Refusal("The backup settings are invalid", str(error), "correct them (docs/etcd.md)") from error
    place = {"directory": host["etcd_backup_directory"], "cluster_name": host["etcd_backup_cluster_name"]}
    return {"options": {**place, "retention": rules, **unsigned(host)}, "kept": kept(host, ["retention"])}


def timer(host: Host, *, shared: Result | None = None) -> dict[str, Any] | None:
    """Options of etcd_backup for the timer. shared: see etcd_backup_share.share; None for the plan."""
    state = timer_state(host)
    if state == "unchanged" or host.name not in unique(host.group("control_plane"), host.group("etcd")):
        return None
    guard = unsigned(host) if host.get("__etcd_backup_timer_on_request") else {}
    if state == "absent":
        return {"state": state, "options": guard}
    try:
        wanted = settings(host, shared["installed"] if shared else {})
    except Refusal as error:
        if shared:
            raise
        raise ValueError(error.what) from error  # the plan then runs the role, which names the variable
    return {
        "state": state,
        "options": {**wanted, **guard},
        "kept": kept(host, VARIABLES),
        "program_version": node_program.digest(MODULE_UTILS),
        "program_content": node_program.encoded(MODULE_UTILS, "_operations.rebuild.program") if shared else "",
    }


def _is_recipient(text: str) -> bool:
    """A key of age-keygen has a checksum. Those of plugins are longer."""
    is_native = re.fullmatch(r"age1\w{58}", text)
    return bool(bech32.decoded("age", text) if is_native else RECIPIENT.fullmatch(text))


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
    if timer_state(host) == "present" and not fits:
        raise Refusal(
            "The backup timer's interval or delay is invalid",
            f"etcd_backup_timer_interval is {json.dumps(interval)}, etcd_backup_timer_delay is {json.dumps(delay)}",
            "use time spans with units, such as 12h, 1h 30min or 30s; the interval needs a component of at least 5min",
        )
    given = named(host.get("etcd_backup_recipients"))
    if wrong := [str(at) for at, recipient in enumerate(given, 1) if not _is_recipient(recipient.strip())]:
        raise Refusal(
            "etcd_backup_recipients must list public keys",
            f"entry {', '.join(wrong)} is not one, or has a typing error. It is not shown: it may be a private key",
            "use the line that age-keygen -y FILE prints, which starts with age1",
        )
    directory = str(host.passed("etcd_backup_controller_directory") or "")
    if directory and not directory.startswith(("/", "~")):
        raise Refusal(
            "Copies on the controller need an absolute path",
            f"etcd_backup_controller_directory is {json.dumps(directory)}",
            "start it with / or ~/",
        )
    if directory and not host.get("__etcd_backup_for_timer"):
        warn_if_lost(directory)
    # The backups of an external etcd have the control plane's keys only in encrypted form.
    needs_key = etcd.external(host) or (targets(host) and not host["etcd_backup_encryption_file"])
    unsaved = timer_state(host) == "present" and not given and needs_key and backup_key.is_lost(host)
    # For an existing cluster, only its nodes know whether another controller has saved the key.
    if unsaved and protection.is_new_cluster(host):
        raise backup_key.unsaved(host)


def taker(host: Host, *, asked: PerHost, installed: PerHost) -> str:
    """Choose the host that takes the snapshot, from the first response that saw a quorum, if any.

    A partitioned member sees no quorum, and has outdated data. Members that a restore has left out may have a quorum.
    """
    least = choice.min_revision(
        answer.get("revision", 0) for answer in asked.values() if answer.get("quorum_lost") is False
    )
    current = [name for name, answer in asked.items() if answer.get("revision", 0) >= least]
    found = etcd_rescue_quorum([{"host": name, "asked": asked[name]} for name in current])
    answering = found["quorum"] or found["answering"]
    if not answering:
        replies = {name: answer.get("msg", "no reason") for name, answer in asked.items()}
        raise KubeopsError(
            "No host can get the etcd member list", json.dumps(replies), "fix the error on at least one of these hosts"
        )
    first = asked[answering[0]]
    able = {name: member["name"] for name, member in members(host, installed).items() if name in answering}
    return choice.taker(first["member"]["name"], first["leader"], able)


def outcome(_host: Host, *, taken: Result) -> dict[str, Any]:
    """Return the result for workflows. complete: any requested test restore passed, and all copies exist."""
    manifest = taken["manifest"]
    return reported(
        "backup",
        cluster=manifest["cluster_name"],
        host=taken["host"],
        snapshot=taken["snapshot"],
        file=taken["file"],
        taken_at=manifest["taken_at"],
        size=manifest["size"],
        proven=bool(manifest.get("proof")),
        complete=not taken["failures"],
    )


STEPS: Steps = {"backup_timer": RoleStep(ROLE, "etcd_backup", timer)}
