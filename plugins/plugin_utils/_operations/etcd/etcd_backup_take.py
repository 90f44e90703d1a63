# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes a backup for a playbook, on the host that etcd can best spare, and copies it to the controller.

shared: the result of etcd_backup_share.share. The role's vars/main.yml describes what callers can set.
"""

from __future__ import annotations

import posixpath
import shlex
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, TypedDict

from ansible.utils.display import Display

from ....module_utils._core import workdir
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd import retention, sealed, snapshot, snapshot_store, stored_snapshot
from ....module_utils._etcd.ship import status, unit
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.step import Steps, procedure
from . import etcd, etcd_backup, rescued_copies
from .etcd_backup import ROLE, VARIABLES
from .etcd_backup_settings import etcd_backup_settings
from .etcd_backup_share import MODULE

# A run without these variables protects its backup as the timer does.
PROTECTING = ("encryption", "encryption_file", "retention")

display = Display()


class Backup(TypedDict):
    """snapshot: its path on host; empty if there is none. file: that of its copy on the controller, if any."""

    changed: bool
    host: str
    snapshot: str
    manifest: Mapping[str, Any]
    file: str
    shipped: list[Mapping[str, Any]]
    on_controller: list[dict[str, Any]]
    failures: list[str]
    line: str


def _backup(name: str, done: Result) -> Backup:
    for note in done.get("notes", ()):
        display.warning(note)
    return {
        "changed": bool(done.get("changed")),
        "host": name,
        "snapshot": done.get("snapshot", ""),
        "manifest": done.get("manifest", {}),
        "file": "",
        "shipped": list(done.get("shipped", ())),
        "on_controller": [],
        "failures": list(done.get("failures", ())),
        "line": "",
    }


def _call(nodes: ControlPlanes, name: str, state: str, arguments: Mapping[str, Any]) -> Result:
    done = nodes.run_on(name, MODULE, {"state": state, **arguments})
    if done.get("failed"):
        what = f"{name}: {done.get('what') or done.get('msg')}"
        raise KubeopsError(what, done.get("seen") or done.get("module_stderr") or "", done.get("fix") or "")
    return done


def _prunes(host: Host, shared: Result) -> bool:
    """Copies whose key is only on the nodes must not displace older ones, which may need none."""
    return bool(host["__etcd_backup_prune"]) and not shared["unsaved"]


def _arguments(host: Host, name: str, shared: Result, **changes: Any) -> dict[str, Any]:
    """The timer's settings, with what differs for a playbook."""
    other = etcd_backup.as_host(host, name)
    # A caller's value was templated for the first host of the play.
    passed = host.passed("etcd_backup_directory")
    options = {
        **etcd_backup.settings(other, shared["installed"]),
        **{key: shared[key] for key in ("recipients", "cluster_recipients", "guests")},
        "directory": other["etcd_backup_directory"] if passed == host["etcd_backup_directory"] else passed,
        "schedule": other.passed("etcd_backup_schedule"),
        "prove": other.yes("etcd_backup_prove"),
        "prune": _prunes(host, shared),
        "lock_timeout": int(host["__etcd_backup_lock_timeout"]),
        "member": "",
        "host": "",
        **etcd_backup.unsigned(host),
        **changes,
    }
    kept = etcd_backup.kept(other, PROTECTING) + (["targets"] if etcd_backup.targets(other) is None else [])
    if shared["guests"] and options.get("encryption") != "age":  # the controller cannot read the node's passphrase
        kept = [key for key in kept if not key.startswith("encryption")]
        protected = options.get("encryption") == "openssl" and (shared["recipients"] or shared["cluster_recipients"])
        options.update(encryption="age" if protected else "none", encryption_file="")
    return {"options": options, "kept": kept}


def _store_keys(nodes: ControlPlanes, host: Host, shared: Result) -> None:
    """An etcd that takes no writes must still be backed up. The backup then checks the keys that were stored before."""
    if not etcd.external(host) or nodes.check_mode:
        return
    arguments = {"state": "keys_stored", "options": {key: shared[key] for key in ("recipients", "cluster_recipients")}}
    stored: set[str] = set()
    for kind, names in {
        sealed.CONTROL_PLANE: host.group("control_plane"),
        sealed.ETCD: shared["etcd_ca_hosts"],
    }.items():
        for name in names:
            if name in shared["reached"] and kind not in stored:
                done = nodes.run_on(name, MODULE, arguments)
                stored.update(done.get("kinds", ()))
                if done.get("failed"):
                    display.warning(f"{name} could not store its keys in etcd: {done.get('msg')}")


def _choose(nodes: ControlPlanes, host: Host, shared: Result) -> str:
    """Every host is asked, so that one without certificates or connectivity does not decide for the others."""
    wanted = [name for name in etcd.hosts(host) if name in (host["__etcd_backup_hosts"] or [name])]
    names = [name for name in wanted if name in shared["reached"]]
    if not names:
        raise KubeopsError("No etcd host is reachable", f"tried {etcd.listed(wanted)}", "start one, and run again")
    if len(names) == 1 and not nodes.check_mode:
        return names[0]
    asked = {name: nodes.run_on(name, MODULE, {"state": "asked", **_arguments(host, name, shared)}) for name in names}
    return etcd_backup.taker(host, asked=asked, installed=shared["installed"])


@contextmanager
def _exported(nodes: ControlPlanes, name: str, path: str, shared: Result) -> Iterator[str]:
    options = {key: shared[key] for key in ("recipients", "cluster_recipients", "guests")}
    done = _call(nodes, name, "exported", {"path": path, "options": options})
    try:
        yield done["copy"]
    finally:
        with suppress(KubeopsError):  # it is encrypted, and the next copy removes it
            nodes.shell(name, shlex.join(["rm", "-rf", done["directory"]]))


def _fetch(nodes: ControlPlanes, name: str, path: str, directory: Path, shared: Result) -> str:
    """A snapshot under its final name is verified, on disk, and has its manifest."""
    try:
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        with _exported(nodes, name, path, shared) as copy, workdir.work_directory(str(directory), ".incoming-") as work:
            arrived, target = str(Path(work, posixpath.basename(copy))), str(directory / posixpath.basename(copy))
            for suffix in ("", snapshot.MANIFEST_SUFFIX):
                nodes.fetch(name, copy + suffix, arrived + suffix)
            stored_snapshot.check(arrived)
            Path(arrived).chmod(0o600)
            snapshot.settle(arrived)
            snapshot.publish(arrived, target, snapshot.read_manifest(arrived) or {})
    except OSError as error:
        fix = "check that directory and its free space; the snapshot remains on the node"
        raise KubeopsError(f"{path} could not be copied to {directory}", str(error), fix) from error
    return target


def controller_retention(host: Host, of_timer: Result | None) -> Result:
    """Without a variable of its own, the controller keeps as much as the nodes."""
    name = "etcd_backup_controller_retention"
    rules: Result = etcd_backup_settings({"retention": host[name], "targets": []})["retention"]
    follows = not host.in_inventory(name) and host[name] == host["etcd_backup_retention"]
    if follows and of_timer and (etcd_backup.kept(host, ["retention"]) or etcd_backup.unsigned(host)):
        return retention.longer(rules, of_timer)
    return rules


def _finish(nodes: ControlPlanes, host: Host, backup: Backup, shared: Result) -> Result:
    """Copy the backup to the controller, and describe it."""
    if not backup["snapshot"]:
        return backup
    if etcd_backup.targets(host) is None and not shared["timer_has_targets"]:
        backup["failures"].append("Nothing was uploaded: etcd_backup_targets uses a variable that this run lacks.")
    if given := host.passed("etcd_backup_controller_directory"):
        directory = Path(given).expanduser()
        try:
            backup["file"] = _fetch(nodes, backup["host"], backup["snapshot"], directory, shared)
            if _prunes(host, shared):
                rules = controller_retention(host, shared["retention"].get(backup["host"]))
                snapshot_store.prune(str(directory), host["etcd_backup_cluster_name"], retention.rules(rules))
            backup["on_controller"] = snapshot_store.listed(str(directory))
        except KubeopsError as error:
            backup["failures"].append(str(error))
    if _prunes(host, shared):
        rescued_copies.expire(host, backup["manifest"])
    if shared["unsaved"] and (backup["shipped"] or backup["file"]):
        backup["failures"].append(shared["unsaved"])
    backup["line"] = status.line(backup["snapshot"], backup["manifest"], len(backup["shipped"]))
    backup["line"] += f", on the controller as {backup['file']}" if backup["file"] else ""
    for failure in () if host["__etcd_backup_strict"] else backup["failures"]:
        display.warning(failure)
    return backup


@contextmanager
def _tolerating(host: Host, shared: Result, result: dict[str, Any]) -> Iterator[None]:
    try:
        yield
    except KubeopsError as error:
        if host["__etcd_backup_required"]:
            raise
        message = shared.get("failed_with") or str(error)
        result.update(_backup("", {}), failed_with=message, msg=message)


def _expect_shared(shared: Result) -> None:
    if "failed_with" in shared:
        raise KubeopsError(shared["failed_with"])


def take(nodes: ControlPlanes, host: Host, _options: Result, *, shared: Result) -> Result:
    """Take one backup of the cluster; returns a Backup, with failed_with if there is none and none is required."""
    result: dict[str, Any] = {}
    with _tolerating(host, shared, result):
        _expect_shared(shared)
        name = _choose(nodes, host, shared)
        _store_keys(nodes, host, shared)
        done = _call(nodes, name, "taken", _arguments(host, name, shared))
        result.update(_finish(nodes, host, _backup(name, done), shared))
    return result


def take_own(nodes: ControlPlanes, host: Host, _options: Result, *, shared: Result) -> Result:
    """Like take, but from this host's own member, which needs no quorum. It is not uploaded: it may be outdated."""
    result: dict[str, Any] = {}
    with _tolerating(host, shared, result):
        _expect_shared(shared)
        member = etcd_backup.members(host, shared["installed"])[host.name]
        own = {"member": member["name"], "only_member": True, "endpoints": [member["client_url"]], "targets": []}
        arguments = _arguments(host, host.name, shared, **own)
        arguments["kept"] = [key for key in arguments["kept"] if key != "targets"]
        done = _call(nodes, host.name, "taken", arguments)
        result.update(_backup(host.name, done), **done.get("source", {}))
    return result


def to_controller(nodes: ControlPlanes, host: Host, _options: Result, *, shared: Result, path: str) -> Result:
    """Copy one of this host's snapshots to the controller."""
    if nodes.check_mode:
        return {"changed": True, "file": ""}
    directory = Path(host.passed("etcd_backup_controller_directory")).expanduser()
    return {"changed": True, "file": _fetch(nodes, host.name, path, directory, shared)}


def send(nodes: ControlPlanes, host: Host, _options: Result, *, shared: Result, path: str) -> Result:
    """Send one of this host's snapshots to the targets and the controller; returns a Backup."""
    if not (host.passed("etcd_backup_controller_directory") or host["etcd_backup_targets"]):
        raise Refusal(
            "No backup destination is configured",
            "etcd_backup_targets and etcd_backup_controller_directory are empty",
            "set one of them (docs/etcd.md)",
        )
    done = _call(nodes, host.name, "uploaded", {"path": path, **_arguments(host, host.name, shared)})
    return _finish(nodes, host, _backup(host.name, done), shared)


def first(nodes: ControlPlanes, host: Host, _options: Result, *, shared: Result, timers: PerHost) -> Result:
    """If a new timer has no backup and no other host has one, take it now. Only a missing snapshot fails the run."""
    due = [name for name in host["ansible_play_hosts"] if timers[name].get("backup_due")]
    if not due:
        return {}

    def arguments(name: str) -> dict[str, Any]:
        other = etcd_backup.as_host(host, name)
        options = {**etcd_backup.settings(other, shared["installed"]), "prune": False}
        return {"options": options, "kept": etcd_backup.kept(other, VARIABLES)}

    peers = [name for name in etcd.hosts(host) if name in shared["reached"] and name not in due]
    listed = (nodes.run_on(name, MODULE, {"state": "listed", **arguments(name)}) for name in peers)
    is_first = not any(answer.get("has_backup") for answer in listed)
    if nodes.check_mode:
        return {"changed": is_first}
    result: dict[str, Any] = {}
    if is_first:
        _store_keys(nodes, host, shared)
        result.update(_backup(due[-1], _call(nodes, due[-1], "taken", arguments(due[-1]))))
        display.display(status.line(result["snapshot"], result["manifest"], len(result["shipped"])))
        for failure in result["failures"]:
            display.warning(failure)
    for name in due:
        nodes.shell(name, f"rm -f {unit.FIRST_BACKUP}")
    return result


STEPS: Steps = {
    f"backup_{function.__name__}": procedure(ROLE, function)
    for function in (take, take_own, to_controller, send, first)
}
