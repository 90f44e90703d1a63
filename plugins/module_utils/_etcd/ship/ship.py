# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Uploads a snapshot to remote targets, and applies retention there."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path
from typing import Any, Protocol

from ..._core import clock, files
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from .. import retention, snapshot, snapshot_store
from . import catalog
from .proxy import Proxy
from .s3 import Bucket
from .s3_client import Client
from .sftp import Account
from .sigv4 import Credentials

# A host that has uploaded nothing for this long no longer prunes its own directory.
ABANDONED = timedelta(days=7)
# How many of a cluster's newest snapshots on a target no other host removes.
LAST = 3


class Target(Protocol):
    """A remote location for snapshots."""

    @property
    def label(self) -> str:
        """The name used in messages."""

    def check(self) -> None:
        """Raise Refusal if the target must not be used."""

    def put(self, path: str, name: str) -> None:
        """Upload a file; it gets its name only when complete. Raises KubeopsError."""

    def names(self) -> list[str]:
        """Names of the files there."""

    def read(self, name: str) -> bytes:
        """Content of a small file there. Raises KubeopsError."""

    def remove(self, name: str) -> None:
        """Delete a file there."""


@dataclass(frozen=True)
class Place:
    """A target with its retention. parent: has the directories of all hosts, if the target is one of those."""

    target: Target
    rules: Mapping[str, retention.Rule]
    parent: catalog.Folder | None = None


def places(
    entries: Sequence[Mapping[str, Any]],
    defaults: Mapping[str, Any],
    host: str,
    runner: Runner,
    proxy: Proxy | None = None,
) -> list[Place]:
    """Build the targets from a list of options (see ``argspec.TARGETS``).

    defaults: retention for targets without their own. host: subdirectory to use on each target, so that hosts never
    count each other's snapshots; empty for none. proxy: by default, that of the environment.
    """
    # Ansible fills an omitted retention with classes that have no rule.
    return [
        Place(
            target_of(entry, host, runner, proxy or Proxy.of({})),
            retention.rules(entry["retention"]) or retention.rules(defaults),
            target_of(entry, "", runner, proxy or Proxy.of({})) if host else None,
        )
        for entry in entries
    ]


def target_of(entry: Mapping[str, Any], host: str, runner: Runner, proxy: Proxy) -> Bucket | Account:
    """Build one target; see places."""
    if entry["type"] == "s3":
        return _bucket(entry, host, proxy)
    directory = f"{entry['directory'].rstrip('/')}/{host}".rstrip("/")
    return Account(runner, entry["host"], entry["port"], entry["user"], directory, entry["key_file"], entry["host_key"])


def _bucket(entry: Mapping[str, Any], host: str, proxy: Proxy) -> Bucket:
    """A bucket's name has no slash, so whatever follows one is a folder."""
    name, __, folder = entry["bucket"].removeprefix("s3://").strip("/").partition("/")
    token = entry["session_token"] or ""
    client = Client(
        endpoint=entry["endpoint"],
        bucket=name,
        virtual=entry["addressing"] == "virtual",
        credentials=Credentials(entry["access_key"], entry["secret_key"], entry["region"], session_token=token),
        ca_file=entry["ca_file"] or None,
        # The ssl module takes only ASCII, and CA bundles have comments in any language.
        ca=(entry["ca"] or "").encode("ascii", "ignore").decode() or None,
        own_proxy=entry["proxy"],
        machine_proxy=proxy,
    )
    return Bucket(client, "/".join(part for part in (folder, entry["prefix"].strip("/"), host) if part))


def ship(path: str, to: Sequence[Place], original: str = "") -> list[dict[str, Any]]:
    """Upload a verified snapshot to all targets. Tries every target, then raises KubeopsError if any failed.

    original: the snapshot in the node's directory, if path is a copy of it.
    """
    for place in to:
        place.target.check()
    shipped, failed = [], []
    for place in to:
        try:
            shipped.append(_ship_to(path, place, Path(original or path).parent))
        except KubeopsError as error:  # noqa: PERF203 - every place is tried
            failed.append(error)
    if failed:
        raise KubeopsError(
            f"the snapshot is saved on the node, but {len(failed)} of {len(to)} backup targets failed",
            seen=" ".join(str(error) for error in failed),
            fix="fix the target; the next backup uploads a new snapshot, and the ship_backup playbook uploads this one",
            details={"shipped": shipped},
        )
    return shipped


def _ship_to(path: str, place: Place, local: Path) -> dict[str, Any]:
    """Upload the manifest first, so that every uploaded snapshot can be verified."""
    started, target = clock.monotonic(), place.target
    for file in (path + snapshot.MANIFEST_SUFFIX, path):
        target.put(file, Path(file).name)
    present = snapshot_store.named(target.names())
    surplus = _surplus(target, present, path, place.rules, local)
    for entry, __ in surplus:
        target.remove(entry.path)
        target.remove(entry.path + snapshot.MANIFEST_SUFFIX)
    stayed = {entry.path for entry, __ in surplus}.intersection(target.names() if surplus else ())
    if stayed:
        raise KubeopsError(
            f"the snapshot was uploaded to {target.label}, but old snapshots there could not be deleted",
            seen=", ".join(sorted(stayed)),
            fix="allow the account to delete files there, or give the target a retention that keeps them",
        )
    with suppress(KubeopsError):  # the account may have access to this host's directory alone
        _expire_abandoned(path, place)
    return {
        "target": target.label,
        "pruned": [{"path": entry.path, "reason": reason} for entry, reason in surplus],
        "seconds": round(clock.monotonic() - started, 1),
    }


def _expire_abandoned(path: str, place: Place) -> None:
    """Apply the maximum age of the uploaded snapshot's class to the directories of hosts that have left the cluster.

    Only what a host's timer has put there is removed: other directories may be another target, or somebody's archive.
    """
    own = next(iter(snapshot_store.named([path])), None)
    days = place.rules.get(own.schedule, retention.Rule()).days if own else None
    if own is None or days is None or place.parent is None:
        return
    found, now = catalog.read([place.parent], own.cluster_name), clock.now()
    dated = [entry for entry in found.entries if entry.taken_at <= own.taken_at]
    active = {copy.label for entry in found.entries if now - entry.taken_at < ABANDONED for copy in found.copies[entry]}
    newest = snapshot.read_manifest(path) or {}
    for entry in dated[:-LAST]:
        folders = [folder for folder in found.copies[entry] if folder.label not in {*active, place.target.label}]
        if folders and entry.schedule == own.schedule and now - entry.taken_at > timedelta(days=days):
            manifest = found.manifest(entry)
            host = manifest.get("timer_host") or manifest.get("member", {}).get("name")
            for folder in folders if retention.supersedes(newest, manifest) else ():
                if folder.label == f"{place.parent.label}/{host}":
                    folder.remove(entry.path)
                    folder.remove(entry.path + snapshot.MANIFEST_SUFFIX)


def _expect_successor(
    target: Target, present: Sequence[retention.Entry], path: str, going: Sequence[retention.Entry]
) -> None:
    """Raise KubeopsError if a snapshot to be pruned, or the previous one, has a higher revision than this one.

    An etcd that was started on an empty disk begins at revision 1, and this node may not know the earlier snapshots.
    """
    if not going:
        return
    (own,) = snapshot_store.named([Path(path).name])
    before = [other for other in retention.of_cluster(present, own.cluster_name) if other.taken_at < own.taken_at]
    reached = _revision(path, Path(path + snapshot.MANIFEST_SUFFIX).read_bytes())
    for entry in dict.fromkeys((*going, *before[-1:])):
        try:
            revision = _revision(entry.path, target.read(entry.path + snapshot.MANIFEST_SUFFIX))
            seen = (
                f"{entry.path} on the target has revision {revision}, the new snapshot only {reached}"
                if revision > reached
                else ""
            )
        except KubeopsError as error:
            seen = f"the manifest of {entry.path} on the target cannot be read: {error}"
        if seen:
            raise KubeopsError(
                f"the snapshot was uploaded to {target.label}, but older ones were not pruned: they may be the only "
                "good data",
                seen=seen,
                fix="check whether etcd started with empty data; if that was intended, delete the older snapshots "
                "manually",
            )


def _revision(path: str, manifest: bytes) -> int:
    return int(snapshot.parse_manifest(path, manifest).get("revision", 0))


def _surplus(
    target: Target, present: Sequence[retention.Entry], path: str, rules: Mapping[str, retention.Rule], local: Path
) -> list[tuple[retention.Entry, str]]:
    """Return the snapshots to prune for the uploaded snapshot's cluster; none if its file name has another format.

    The local snapshots show whether it succeeds the others, see snapshot_store.lost_before. Manifests are read only if
    something could be pruned. Raises KubeopsError if etcd seems to have started empty.
    """
    newest = next((entry for entry in present if entry.path == Path(path).name), None)
    if newest is None:
        return []
    there = retention.of_cluster(present, newest.cluster_name)
    if not retention.surplus(there, rules, clock.now(), newest):
        return []
    # The copy that was just uploaded may lack keys that its original has.
    folders = {newest.path: Path(path).parent}
    there = [entry.with_manifest(_manifest(target, entry, folders.get(entry.path, local))) for entry in there]
    newest = next(entry for entry in there if entry.path == newest.path)
    beside = retention.of_cluster(snapshot_store.entries(str(local)), newest.cluster_name)
    limit = snapshot_store.lost_before(beside, replace(newest, path=path))
    displaced = [entry for entry, __ in retention.surplus(there, rules, clock.now(), newest) if entry.taken_at > limit]
    _expect_successor(target, there, path, displaced)
    found = retention.surplus(retention.without_namesakes(there, newest.uid), rules, clock.now(), newest)
    return [(entry, reason) for entry, reason in found if entry.taken_at > limit]


def _manifest(target: Target, entry: retention.Entry, beside: Path) -> dict[str, Any]:
    """Empty if it is unreadable. Prefers the local copy, which needs no connection."""
    name = entry.path + snapshot.MANIFEST_SUFFIX
    try:
        return snapshot.parse_manifest(entry.path, files.read_bytes(str(beside / name)) or target.read(name))
    except KubeopsError:
        return {}
