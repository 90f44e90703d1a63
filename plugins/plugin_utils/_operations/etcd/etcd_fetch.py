# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The role etcd_fetch: lists the snapshots on the backup targets, and brings one to the controller."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import Any, TypedDict

from ansible.errors import AnsibleFilterError

from ....module_utils._core import clock, columns, side_by_side, timestamps
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.runner import Programs, Runner
from ....module_utils._etcd import snapshot, snapshot_store
from ....module_utils._etcd.retention import Entry, is_postdated
from ....module_utils._etcd.ship import catalog, ship
from ....module_utils._etcd.ship.proxy import Proxy
from ..._run.host import Host
from ..._run.step import SHOWN
from . import decrypted
from .etcd_backup_settings import etcd_backup_settings

NEWEST, BEFORE = "newest", "before:"
FORMS = (
    "name a file on the controller; for a snapshot on the backup targets, write newest, before:2026-11-21T10:00Z, or "
    "a file name that the playbook list_backups prints"
)
HEADINGS = ("SNAPSHOT", "SIZE", "REVISION", "TESTED", "KEYS", "LOCATION")
# By default, sshd drops connections if ten are logging in.
THREADS = 4
# Before a restore, this many snapshots are checked for a second cluster: each manifest costs a request.
COMPARED = 8
# Earlier versions kept every download here.
OLD_DOWNLOADS = "~/.cache/kubeops/snapshots"


class Fetched(TypedDict, total=False):
    """newer: the names of later snapshots on the targets."""

    path: str
    newer: list[str]
    shown: list[str]


@dataclass(frozen=True)
class Selector:
    """Selects the newest snapshot that has this name, or was taken before this time, if either is given."""

    name: str = ""
    before: datetime | None = None

    def matches(self, entry: Entry) -> bool:
        """Whether the snapshot is a candidate."""
        return self.name in ("", entry.path) and (self.before is None or entry.taken_at < self.before)


def selector(text: str) -> Selector | None:
    """Parse a snapshot variable; None for a path. A local file never hides a snapshot on the targets."""
    if text.startswith(("/", "~")):
        return None
    if text == NEWEST:
        return Selector()
    try:
        if text.startswith(BEFORE):
            return Selector(before=timestamps.moment(text.removeprefix(BEFORE)))
        if "/" not in text and snapshot_store.named([text]):
            return Selector(name=text)
    except ValueError as error:
        raise Refusal("The snapshot's time is invalid", json.dumps(text), FORMS) from error
    if Path(text).is_file():
        return None
    raise Refusal("The snapshot was not found", f"{json.dumps(text)} is not a file in {Path.cwd()}", FORMS)


def choose(found: catalog.Catalog, wanted: Selector, now: datetime) -> Entry:
    """Return the selected snapshot. Refuses to guess: a restore from the wrong one loses data."""
    matching = [entry for entry in found.entries if wanted.matches(entry)]
    if found.failed and not (wanted.name and matching):
        instead = f", or name the newest match on the other targets, {matching[-1].path}" if matching else ""
        what = "A backup target cannot be listed, and it may have the requested snapshot"
        raise Refusal(what, " ".join(found.failed), f"fix the target{instead}", rule="target_unreadable")
    if not matching:
        fix = "run list_backups, and check kubeops_cluster_name and the target's prefix or directory"
        raise Refusal("No backup target has the requested snapshot", _summary(found), fix, rule="no_snapshot")
    if not wanted.name and is_postdated(matching[-1].taken_at, now):
        seen = f"{matching[-1].path} is dated in the future; it is now {now:%Y-%m-%dT%H:%MZ}"
        fix = "compare the revisions that list_backups prints, and name a snapshot"
        raise Refusal("Cannot tell which snapshot is the newest", seen, fix, rule="postdated_snapshot")
    return matching[-1]


def fetch(host: Host) -> Fetched:
    """Download the snapshot, unless it is a path."""
    text = str(host.passed("etcd_fetch_snapshot"))
    wanted = selector(text)
    if wanted is None:
        # Modules would resolve a relative path against the playbook's directory.
        path = text if text.startswith(("/", "~")) else str(Path(text).parent.resolve() / Path(text).name)
        return {"path": path, "newer": []}
    found = read_catalog(host)
    entry = choose(found, wanted, clock.now())
    kept = host["etcd_fetch_directory"]
    directory = Path(kept).expanduser().absolute() if kept else decrypted.directory() / "downloads"
    try:
        source = found.download(entry, str(directory))
    except OSError as error:
        raise KubeopsError(f"{directory} cannot be written", str(error), "set etcd_fetch_directory") from error
    remove_old_downloads(host, entry.cluster_name)
    using = f"Using {entry.path} from {source.label}." + (f" Its copy stays in {directory}." if kept else "")
    compared = [] if wanted.name else [other for other in found.entries if wanted.matches(other)][-COMPARED:]
    return {
        "path": str(directory / entry.path),
        "newer": [other.path for other in found.entries if other.taken_at > entry.taken_at],
        "shown": [using, *namesakes(_manifests(found, compared))],
    }


def remove_old_downloads(host: Host, cluster_name: str) -> None:
    """Remove what earlier versions left. Call it only if the cluster or a target is known to have the data."""
    directory = Path(OLD_DOWNLOADS).expanduser()
    if host.get("ansible_check_mode") or directory == Path(host.get("etcd_fetch_directory") or "").expanduser():
        return
    for entry in snapshot_store.entries(str(directory)):
        if entry.cluster_name == cluster_name:
            snapshot.remove(entry.path)


def _cluster_name(host: Host) -> str:
    """An inventory can set the role's variable to null."""
    return str(host["etcd_fetch_cluster_name"] or host.setting("kubeops_cluster_name"))


def listing(host: Host) -> dict[str, Any]:
    """The snapshots as a table, oldest first. unreadable: the errors of targets."""
    found = read_catalog(host)
    manifests = _manifests(found, found.entries)
    rows = [
        (entry.path, *_cells(manifests[entry.path]), ", ".join(folder.label for folder in found.copies[entry]))
        for entry in found.entries
    ]
    table = columns.aligned([HEADINGS, *rows]) if rows else []
    summary = f"{_cluster_name(host)}: {_summary(found)}"
    return {SHOWN: [*table, summary, *namesakes(manifests)], "unreadable": found.failed}


def _manifests(found: catalog.Catalog, entries: list[Entry]) -> dict[str, Mapping[str, Any]]:
    read = side_by_side.read({entry.path: partial(found.manifest, entry) for entry in entries}, THREADS)[0]
    return {entry.path: read[entry.path] or {} for entry in entries}


def namesakes(manifests: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """A warning if these snapshots, oldest first, are from several clusters (pure)."""
    newest = {
        manifest["kubernetes_uid"]: name for name, manifest in manifests.items() if manifest.get("kubernetes_uid")
    }
    if len(newest) <= 1:
        return []
    return [
        f"WARNING: the snapshots are from {len(newest)} clusters with this name. A cluster that was created again, or "
        "whose etcd started empty, counts as another one. In a restore, set kubeops_snapshot to a file name. The "
        "newest of each cluster:",
        *(f"  {name} (kube-system has UID {uid})" for uid, name in newest.items()),
    ]


def _cells(manifest: Mapping[str, Any]) -> tuple[str, ...]:
    if not manifest.get("stored"):
        return ("no manifest", "", "", "")
    keys = "no" if "rebuild" not in manifest else "incomplete" if manifest["rebuild"]["missing"] else "yes"
    size = f"{manifest['stored']['size'] / 2**20:.1f} MiB"
    return size, str(manifest.get("revision", "")), "yes" if manifest.get("proof") else "no", keys


def _summary(found: catalog.Catalog) -> str:
    times = [f"{entry.taken_at:%Y-%m-%dT%H:%M:%SZ}" for entry in found.entries]
    if times:
        return f"the oldest snapshot is from {times[0]}, the newest from {times[-1]}"
    if found.failed:
        return "not every target could be listed, so it is unknown whether there is a snapshot"
    others = f", only of {', '.join(sorted(found.others))}" if found.others else ""
    return f"found no snapshot of this cluster{others}"


def read_catalog(host: Host) -> catalog.Catalog:
    """The cluster's snapshots on the targets."""
    given = host["etcd_fetch_targets"] or host.get("etcd_backup_targets")
    if not given:
        fix = "set it (docs/backup_targets.md); for a snapshot on the controller, give its path, such as ./FILE"
        raise Refusal("No backup target is configured", f"etcd_backup_targets is empty for {host.name}", fix)
    try:
        entries = etcd_backup_settings({"retention": {}, "targets": given})["targets"]
    except AnsibleFilterError as error:
        fix = "correct it; docs/backup_targets.md lists the options"
        raise Refusal("etcd_backup_targets is invalid", str(error).partition(": ")[2], fix) from error
    targets, failed = [], []
    for entry in entries:
        try:
            targets.append(ship.target_of(_on_controller(host, entry), "", Runner(Programs()), Proxy.of({})))
        except Refusal as error:  # noqa: PERF203 - other targets may have the snapshot
            failed.append(str(error))
    found = catalog.read(targets, _cluster_name(host))
    found.failed += failed
    return found


def _on_controller(host: Host, entry: Mapping[str, Any]) -> Mapping[str, Any]:
    """A target names files on the nodes. The controller may have them elsewhere."""
    option = "key_file" if entry["type"] == "ssh" else "ca_file"
    if not entry[option]:
        return entry
    path = Path(host[f"etcd_fetch_{option}"] or entry[option]).expanduser().absolute()
    if not os.access(path, os.R_OK):
        what = f"The controller cannot read {path}, the {option} for {entry['host'] or entry['endpoint']}"
        raise Refusal(what, fix=f"set etcd_fetch_{option} to a file on the controller")
    return {**entry, option: str(path)}
