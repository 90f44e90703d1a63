# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module etcd_backup."""

from __future__ import annotations

import base64
import secrets
import shutil
import tempfile
import time
from collections.abc import Callable
from dataclasses import asdict
from pathlib import Path
from typing import Any

from .._core import files
from .._core.errors import KubeopsError
from .._core.module_call import Call
from .._core.runner import Runner
from .._etcd import argspec, retention, sealed, snapshot, snapshot_store, stored_snapshot
from .._etcd.ship import settings
from .._etcd.ship.settings import Settings
from .._operations.rebuild import timer

# Every run installs or compares the timer, which needs half of the code. The other states import the rest.
# ruff: noqa: PLC0415

# On disk, and open to every login user; /tmp is often a tmpfs.
COPIES, COPY_PREFIX = "/var/tmp", "kubeops-etcd-copy."
# A newer copy may belong to another run that is still transferring it.
ABANDONED_SECONDS = 4 * 3600


def _asked(module: Call, wanted: Settings) -> dict[str, Any]:
    from .._operations.rebuild import backup

    runner = Runner(module)
    for place in backup.places(wanted, runner) if module.check_mode else ():
        place.target.check()
    with snapshot_store.reachable(argspec.gateways(wanted), argspec.source(wanted, runner)) as gateways:
        return backup.described(snapshot_store.choose(gateways, "")[1])


def _keys_stored(module: Call, wanted: Settings) -> dict[str, Any]:
    from .._operations.rebuild import backup, keys, program

    found = keys.collect()
    with sealed.recipients_in_file(backup.audience(wanted).recipients) as file:
        program.store(found, Runner(module), file)
    return {"changed": bool(found), "kinds": sorted(found)}


def _pruned(module: Call, wanted: Settings) -> dict[str, Any]:
    select = snapshot_store.surplus if module.check_mode else snapshot_store.prune
    gone = select(wanted["directory"], wanted["cluster_name"], retention.rules(wanted["retention"]))
    postdated = snapshot_store.dated(wanted["directory"], wanted["cluster_name"])[1]
    return {"changed": bool(gone), "warnings": [snapshot_store.warning(entry.path) for entry in postdated]}


def _taken(module: Call, wanted: Settings) -> dict[str, Any]:
    from .._operations.rebuild import backup

    outcome = backup.run(wanted, Runner(module))
    return {"changed": True, **asdict(outcome)}


def _uploaded(module: Call, wanted: Settings) -> dict[str, Any]:
    from .._operations.rebuild import backup

    path = module.params["path"]
    stored_snapshot.check(path)
    outcome = backup.Outcome(path, sealed.shown(snapshot.read_manifest(path) or {}))
    backup.upload(outcome, wanted, Runner(module))
    return {"changed": True, **asdict(outcome)}


def _exported(module: Call, wanted: Settings) -> dict[str, Any]:
    """The login user fetches the copy. It is encrypted, and other users can neither list nor guess its path."""
    from .._etcd.ship import export
    from .._operations.rebuild import backup

    for left in Path(COPIES).glob(f"{COPY_PREFIX}*"):
        if not left.is_symlink() and time.time() - left.stat().st_mtime > ABANDONED_SECONDS:
            shutil.rmtree(left, ignore_errors=True)
    outer = Path(tempfile.mkdtemp(prefix=COPY_PREFIX, dir=COPIES))
    inner = outer / secrets.token_hex(16)
    try:
        inner.mkdir()
        copy = export.write(module.params["path"], str(inner), backup.audience(wanted), Runner(module))
    except (KubeopsError, OSError):
        shutil.rmtree(outer)
        raise
    for file in inner.iterdir():
        file.chmod(0o644)
    for directory in (inner, outer):
        directory.chmod(0o711)
    return {"copy": copy, "directory": str(outer)}


def _written(_module: Call, wanted: Settings) -> dict[str, Any]:
    contents = {Path(path).expanduser(): base64.b64decode(text) for path, text in wanted["files"].items()}
    changed = [path for path, content in contents.items() if files.read_bytes(str(path)) != content]
    for path in changed:
        path.parent.mkdir(mode=0o700 if path.parent.name == ".ssh" else 0o755, parents=True, exist_ok=True)
        files.write_atomic(str(path), contents[path], mode=0o600)
    return {"changed": bool(changed)}


def _present(module: Call, wanted: Settings) -> dict[str, Any]:
    """For the plan, other members that came or went are no drift: any endpoint lists them. This host's is the first."""
    known = settings.installed(files.read_text).get("endpoints", ())
    if not module.params["program_content"] and wanted.get("endpoints") and wanted["endpoints"][0] in known:
        wanted = {**wanted, "endpoints": known}
    version, content = module.params["program_version"], module.params["program_content"]
    return timer.install(wanted, version, content, Runner(module), check=module.check_mode)


STATES: dict[str, Callable[[Call, Settings], dict[str, Any]]] = {
    "asked": _asked,
    "listed": lambda _module, wanted: {"has_backup": timer.has_backup(wanted)},
    "keys_stored": _keys_stored,
    "pruned": _pruned,
    "taken": _taken,
    "uploaded": _uploaded,
    "exported": _exported,
    "written": _written,
    "present": _present,
    "absent": lambda module, _wanted: timer.remove(Runner(module), check=module.check_mode),
}
# In check mode, the other states do nothing.
PREDICTED = ("asked", "listed", "pruned", "present", "absent")
OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": list(STATES), "required": True},
    # Not no_log: ansible-core 2.22 would mask every path in all later output. PrivateModule hides it by its name.
    "options": {"type": "dict", "default": {}},
    "kept": {"type": "list", "elements": "str", "default": []},
    "path": {"type": "path"},
    "program_version": {"type": "str", "default": ""},
    "program_content": {"type": "str", "default": ""},
}


def run(module: Call) -> dict[str, Any]:
    """Complete the settings with those of this host's timer, and act."""
    params, present = module.params, settings.installed(files.read_text)
    wanted = settings.merged(params["options"], present, params["kept"])
    unsigned = wanted.pop("unsigned", False)
    for target in wanted.get("targets", ()):
        module.no_log_values.update(target[name] for name in ("secret_key", "session_token") if target.get(name))
    if unsigned and params["state"] in ("present", "absent"):
        settings.refuse_unsigned(_expanded(wanted) if params["state"] == "present" else None, _expanded(present))
    elif unsigned:
        wanted = settings.with_timer_retention(wanted, present)
    if module.check_mode and params["state"] not in PREDICTED:
        return {"changed": True}
    return {"changed": False, **STATES[params["state"]](module, _expanded(wanted))}


def _expanded(wanted: Settings) -> Settings:
    """As Ansible does for an option of the type path."""

    def paths(values: Settings, *names: str) -> dict[str, Any]:
        return {**values, **{name: str(Path(values[name]).expanduser()) for name in names if values.get(name)}}

    found = paths(wanted, "directory", "bin_dir", "encryption_file", "metric_directory")
    if "targets" in found:
        found["targets"] = [paths(target, "key_file", "ca_file") for target in found["targets"]]
    return found
