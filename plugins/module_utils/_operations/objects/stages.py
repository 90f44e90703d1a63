# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The states of the module snapshot_objects, in the order of a run."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import closing
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths, workdir
from ..._core.errors import KubeopsError, Refusal
from ..._core.finding import some
from ..._core.module_call import Call
from ..._core.runner import Runner
from ..._etcd import identity
from ..._kube import static_pod
from ..._kube.api import API_SERVER_MANIFEST, ApiClient, admin, object_path
from ..._kubeadm import encryption
from ..rehearsal import copy, place, pod, stored, trial
from . import model, probe, report, rules, store
from .act import Restore
from .plan import Plan
from .selection import RULE, Selection

MIB = 1024 * 1024
# Longer than the API server's own limit for a request.
REQUEST_SECONDS = 70
# Disk space in snapshot sizes: the file, the restored database, and two files with its objects as JSON.
COPIES = 6
REPLACED = f"{paths.STATE}/replaced-objects"

Options = Mapping[str, Any]


def run(module: Call) -> dict[str, Any]:
    """Carry out the requested state."""
    options, runner, snapshot = module.params, Runner(module), Path(module.params["snapshot"])
    with admin() as client, closing(client.within(REQUEST_SECONDS).kept()) as api:
        if options["state"] == "checked":
            return checked(api, options)
        if not snapshot.is_file() or not snapshot.with_name(copy.SETTINGS).is_file():
            fix = "another run may have replaced the copy; run again when it has ended"
            raise Refusal("the snapshot is not in a copy of the control plane", str(snapshot), fix, rule="copy_in_use")
        with place.held(runner, str(snapshot.parent)) as directory:
            if options["state"] == "read":
                return read(runner, directory, options)
            if options["state"] == "restored":
                return restored(api, options, check=module.check_mode)
            return paged(api, options)


def checked(api: ApiClient, options: Options) -> dict[str, Any]:
    """Refuse a node that cannot do the work, and return what a snapshot must match."""
    api.require_healthy()
    trial.require_memory(options["memory_mib"] * MIB)
    copy.require_room(workdir.room(), COPIES * options["size"])
    system = api.get(object_path("namespaces", "kube-system")) or {}
    cluster = {
        "uid": system.get("metadata", {}).get("uid", ""),
        "cas": list(identity.fingerprints(files.read_bytes(paths.CA_CERT) or b"")),
        "encryption_keys": encryption.readable(static_pod.parse(files.read_text(API_SERVER_MANIFEST) or "")),
    }
    return {"changed": False, "cluster": cluster}


def read(runner: Runner, directory: Path, options: Options) -> dict[str, Any]:
    """Serve the snapshot, and save its objects. The controller has verified it, and the upload has a checksum."""
    known = copy.Copy.load(directory).opening(options["encryption_file"], directory)
    selection = Selection(options["namespaces"], options["kinds"], options["names"], options["labels"])
    prefix = pod.value(known.api_server, "etcd-prefix") or stored.PREFIX
    temporary = trial.Trial(directory, runner, options["memory_mib"] * MIB, known)
    with temporary.serving(options["snapshot"], hashed=False) as (client, etcd):
        probe.read_snapshot(client.within(REQUEST_SECONDS), etcd, prefix, selection, options["snapshot"])
    return {"changed": False}


def paged(api: ApiClient, options: Options) -> dict[str, Any]:
    """Return one page. The call for the first page prepares all of them."""
    path = options["snapshot"]
    if not options["offset"] and options["state"] == "exported":
        store.write_pages(path, _plan(api, options).exported())
    elif not options["offset"]:
        saved = store.Store(path)
        store.write_pages(path, (rules.without_secrets(saved.body(entry.key)) for entry in saved.selected))
    return {"changed": False, **store.page(path, options["offset"])}


def restored(api: ApiClient, options: Options, *, check: bool) -> dict[str, Any]:
    """Plan, refuse or act, and verify."""
    plan, backup = _plan(api, options), Path(REPLACED, f"{clock.now():%Y%m%dT%H%M%S.%fZ}.json")
    restore, steps = Restore(plan, options["timeout"], backup), plan.steps
    restore.try_replacements()
    summary = report.summary(list(plan.items.values()), [] if options["matches"] else plan.new)
    if steps and not check:
        report.refuse_obstacles(summary)
        restore.run()
        restore.warnings += _verify(_plan(api, {**options, "expect_digest": ""}))
    return {
        "changed": bool(steps),
        "summary": summary,
        "digest": report.digest(steps),
        "backup_file": str(backup) if backup.exists() else "",
        "warnings": restore.warnings[: report.ROWS],
    }


def _plan(api: ApiClient, options: Options) -> Plan:
    saved, mask = store.Store(options["snapshot"]), int(options["matches"] or "-1", 16)
    chosen = [entry for number, entry in enumerate(saved.selected) if mask >> number & 1]
    if not chosen:
        fix = "correct the selection, or use a snapshot from before the deletion"
        raise Refusal("no object in the snapshot matches the selection", fix=fix, rule=RULE)
    plan = Plan(saved, probe.Live(api), chosen, overwrite=options["overwrite"])
    if options["expect_digest"] not in ("", report.digest(plan.steps)):
        raise Refusal("the selected objects have changed since the plan", fix="run again", rule="objects.changed")
    return plan


def _verify(after: Plan) -> list[str]:
    """Return warnings. Objects may differ right away, because controllers and admission webhooks change them."""
    if blocked := [
        f"{key} ({item.obstacle})" for key, item in after.items.items() if item.obstacle and not item.action
    ]:
        fix = "remove the cause, then run again"
        raise KubeopsError("the cluster has changed during the restore", some(blocked), fix, {"changed": True})
    gone = [item.entry.key for item in after.steps if item.action == model.CREATE]
    if missing := [str(key) for key in gone if not rules.replaceable(after.store.body(key))]:
        fix = "stop the controller that deletes them, such as a GitOps tool that prunes; then run again"
        raise KubeopsError("restored objects were deleted again", some(missing), fix, {"changed": True})
    return [f"{key} was deleted again; check that its controller has replaced it." for key in gone]
