# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs the backup timer, and with external etcd the service that stores a host's keys there."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from ..._core import files, paths
from ..._core.plan import Step
from ..._core.runner import Runner
from ..._etcd import identity, sealed, snapshot_store
from ..._etcd.ship import settings, unit
from ..._etcd.ship.settings import Settings
from ..._host.files import program as programs
from ..._host.files.model import FileRequest, ServiceRequest
from ..._host.files.transaction import Transaction
from ..._kube.api import API_SERVER_MANIFEST

TIMER, KEYS_SERVICE = Path(unit.TIMER).name, Path(unit.KEYS_SERVICE).stem


def has_backup(wanted: Settings) -> bool:
    """Whether this host has a backup with this cluster's keys, whose test restore was at least attempted."""
    cas = {*identity.fingerprints(files.read_bytes(paths.CA_CERT) or b"")}
    manifests = [
        found["manifest"]
        for found in snapshot_store.listed(wanted["directory"])
        if found["condition"] == "complete" and found["manifest"].get("cluster_name") == wanted["cluster_name"]
    ]
    known = [
        {*manifest.get(sealed.FIELD, {}).get("kubernetes_cas", ())} for manifest in manifests if "proof" in manifest
    ]
    return any(theirs & cas if cas else theirs for theirs in known)


def install(wanted: Settings, version: str, program: str, runner: Runner, *, check: bool) -> dict[str, Any]:
    """version: identifies the program. program: its content in Base64; not needed in check mode."""
    is_member = "directory" in wanted
    transaction = Transaction(runner, _files(wanted, version), _services(wanted))
    plan = transaction.plan()
    units = (unit.SERVICE, unit.KEYS_SERVICE)
    outdated = not Path(unit.PROGRAM).exists() or any(step.target in units for step in plan.steps)
    outdated = outdated or programs.has_wrong_python(runner, unit.PROGRAM)
    due = is_member and (plan.changed or Path(unit.FIRST_BACKUP).exists()) and not has_backup(wanted)
    if not check:
        Path(unit.SETTINGS).parent.mkdir(mode=0o755, exist_ok=True)
        if due:
            files.write_atomic(unit.FIRST_BACKUP, "")
        if wanted.get("metric_directory"):
            Path(wanted["metric_directory"]).mkdir(mode=0o755, parents=True, exist_ok=True)
        # Before the units, which record its version.
        if outdated:
            programs.install(runner, unit.PROGRAM, program)
        transaction.apply(plan)
        transaction.verify()
    steps = [Step("install", unit.PROGRAM, "missing or outdated")] if outdated else []
    steps += [Step("copy", path, "missing") for path in _lacking_key(wanted)]
    steps += [Step("take", "the first backup", "unless another host has one")] if due else []
    return {**transaction.result(replace(plan, steps=(*plan.steps, *steps))), "backup_due": due}


def _lacking_key(wanted: Settings) -> list[str]:
    needed = [unit.PUBLIC_KEY, *([unit.KEY] if Path(API_SERVER_MANIFEST).exists() else [])]
    return [path for path in needed if settings.needs_cluster_key(wanted) and not Path(path).exists()]


def _files(wanted: Settings, version: str) -> list[FileRequest]:
    texts: dict[str, str] = {}
    if "directory" in wanted:
        texts.update(unit.files(wanted["interval"], wanted["delay"]))
        texts[unit.SERVICE] += f"# Program: {version}\n"
    if wanted["external"]:
        from . import backup  # noqa: PLC0415 - slow to compile, and rarely needed

        texts[unit.RECIPIENTS] = "".join(f"{key}\n" for key in backup.audience(wanted).recipients)
        texts[unit.KEYS_SERVICE] = f"{unit.KEYS_UNIT}# Program: {version}\n"
    private = FileRequest(unit.SETTINGS, settings.text(wanted), mode=0o600, secret=True, backup=False)
    return [private, *(FileRequest(path, text) for path, text in texts.items())]


def _services(wanted: Settings) -> list[ServiceRequest]:
    watched: dict[str, tuple[str, ...]] = {TIMER: (unit.TIMER,)} if "directory" in wanted else {}
    if wanted["external"]:
        watched[KEYS_SERVICE] = (unit.KEYS_SERVICE, unit.RECIPIENTS)
    return [ServiceRequest(name, enabled=True, when_changed=changed) for name, changed in watched.items()]


def remove(runner: Runner, *, check: bool) -> dict[str, Any]:
    """The cluster's backup key stays, because existing copies need it."""
    units = [Path(path).name for path in (unit.TIMER, unit.KEYS_SERVICE) if Path(path).exists()]
    gone = (unit.TIMER, unit.SERVICE, unit.KEYS_SERVICE, unit.SETTINGS, unit.PROGRAM, unit.FIRST_BACKUP)
    transaction = Transaction(runner, [FileRequest(path, present=False, secret=True, backup=False) for path in gone])
    plan = transaction.plan()
    if not check and units:
        runner.run(["systemctl", "disable", "--now", *units])
    if not check:
        transaction.apply(plan)
    return {**transaction.result(plan), "backup_due": False}
