# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Takes, lists and removes snapshots in one directory of a node."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone
from pathlib import Path
from typing import Any, Callable

from .._core import clock, files, paths
from .._core.errors import KubeopsError, Refusal
from .._kube import upgrade_trial
from . import backup_age, choice, envelope, identity, retention, sealed, snapshot, stored_snapshot, temporary_etcd
from .bolt import Contents
from .etcdctl import Etcdctl
from .gateway import Gateway, current_answer, first_answer
from .packing import Packer, Packing
from .programs import Source
from .prove import prove
from .temporary_etcd import NotProvenError

# The longest test restore, plus ten minutes to download, read and pack.
TURN_SECONDS = temporary_etcd.RESTORE_SECONDS + temporary_etcd.START_SECONDS + 600.0
_STAMP = "%Y%m%dT%H%M%SZ"
# Returns the fields that make a backup complete, from the source member and the manifest so far.
Completion = Callable[[Gateway, Mapping[str, Any]], Mapping[str, Any]]


class UnprovenError(KubeopsError):
    """The snapshot was verified and kept, but its test restore could not run. details has its path and manifest."""


@dataclass(frozen=True)
class Request:
    """The snapshot to take.

    Attributes:
        directory: where it is stored.
        cluster_name, schedule: parts of the file name; the schedule is the retention class.
        member: name or ID of the source member; empty means the healthiest follower.
        packing: how the file is stored.
        prove: whether to run a test restore before it gets its final name. canary: a key that it must contain.
        kubernetes_version: for the manifest, if this node runs no API server.
        completion: adds the cluster's keys to the manifest.
        headroom: bytes that must stay free, in addition to the usual reserve.
    """

    directory: str
    cluster_name: str
    schedule: str
    member: str = ""
    packing: Packing = field(default_factory=Packing)
    prove: bool = False
    canary: str = ""
    kubernetes_version: str = ""
    completion: Completion | None = None
    headroom: int = 0

    @classmethod
    def of(cls, options: Mapping[str, Any], completion: Completion | None = None) -> Request:
        """Read the options of the module etcd_snapshot."""
        packing = Packing(options["compression"], options["encryption"])
        names = ("directory", "cluster_name", "schedule", "member", "prove", "canary", "kubernetes_version")
        return cls(packing=packing, completion=completion, **{name: options[name] for name in names})


@contextmanager
def reachable(gateways: Sequence[Gateway], source: Source) -> Iterator[Sequence[Gateway]]:
    """Yield the endpoints; through etcdctl if their gateway is disabled."""
    off = False
    try:
        first_answer(gateways)
    except KubeopsError as error:
        off = error.details.get("gateway") == "off"
        if not off:
            raise
    if not off:
        yield gateways
        return
    with by_etcdctl(gateways, source) as endpoints:
        yield endpoints


@contextmanager
def by_etcdctl(gateways: Sequence[Gateway], source: Source) -> Iterator[Sequence[Gateway]]:
    """Yield the same endpoints, queried through etcdctl."""
    with source.located(["etcdctl"]) as programs:
        yield [
            Etcdctl(
                gateway.url, gateway.ca_file, gateway.cert_file, gateway.key_file, programs["etcdctl"], source.runner
            )
            for gateway in gateways
        ]


def choose(gateways: Sequence[Gateway], member: str) -> tuple[Gateway, choice.Choice]:
    """Get the member list from the first responding endpoint that has missed no restore, and choose a member."""
    gateway, members, outdated = current_answer(gateways)
    chosen = choice.choose(members, gateway.statuses(members), member)
    return gateway.of(chosen.status.member), replace(chosen, outdated=outdated)


@contextmanager
def turn(directory: str, seconds: float = TURN_SECONDS) -> Iterator[None]:
    """Lock the directory for one backup, waiting up to seconds for another run.

    Leftovers of interrupted runs, including their test restores, are removed first to free disk space. The lock also
    covers the test restore: two at once would compete for memory and for a disk that may be etcd's. Take the lock
    before choosing a member, because its state can change during the wait.
    """
    with snapshot.exclusive(directory, seconds):
        temporary_etcd.sweep()
        yield


def take(
    gateway: Gateway,
    chosen: choice.Choice,
    request: Request,
    source: Source | None = None,
    packer: Packer | None = None,
) -> tuple[str, dict[str, Any]]:
    """Download, check, test, pack and publish one snapshot; returns its path and manifest.

    The caller holds the lock from turn(). source is needed for the test restore, packer for packing. If the test
    restore cannot run (missing binaries or disk space, or no response from the source member), the snapshot is
    published untested and UnprovenError is raised.
    """
    wanted = request.packing
    request = replace(request, packing=packer.available(wanted) if packer else wanted)
    unproven: KubeopsError | None = None
    started, moment = clock.monotonic(), clock.now()
    name = f"etcd-{request.cluster_name}-{moment.strftime(_STAMP)}-{request.schedule}{snapshot.SUFFIX}"
    path = str(Path(request.directory, name)) + request.packing.suffix
    plain, stored = f"{path}.plain{snapshot.PARTIAL_SUFFIX}", path + snapshot.PARTIAL_SUFFIX
    try:
        _expect_room(request, chosen.status.db_size)
        saved = snapshot.save(gateway.snapshot(), plain)
        encrypted = _has_encrypted_secrets(gateway)
        contents = snapshot.pages(plain, deep=encrypted)
        manifest = {
            **_source_fields(chosen, contents, saved),
            **({"encryption_keys": list(contents.encryption_keys)} if encrypted else {}),
            "kubernetes_uid": _live_uid(gateway),
            "kubernetes_version": kubernetes_version() or request.kubernetes_version,
            "cluster_name": request.cluster_name,
            "schedule": request.schedule,
            "taken_at": moment.isoformat(),
            "duration_seconds": round(clock.monotonic() - started, 3),
        }
        if request.completion:
            manifest.update(request.completion(gateway, manifest))
        keys = manifest.pop(sealed.PLAIN, None)
        if request.prove and source:
            proof, unproven = _proof(gateway, plain, manifest, source, request.canary)
            manifest.update(proof)
        manifest.setdefault("stored", {}).update(_store(plain, stored, saved, request.packing, packer))
        if request.packing != wanted:
            manifest["stored"]["instead_of"] = wanted.compression
        snapshot.publish(stored, path, manifest, json.dumps(keys) if keys else "")
    except OSError as error:
        raise KubeopsError(
            f"the snapshot could not be written to {request.directory}",
            seen=str(error),
            fix="free up space there, or use another directory; earlier snapshots are unchanged",
        ) from error
    finally:
        snapshot.sweep_partial(request.directory)
    if unproven:
        raise UnprovenError(
            f"the snapshot was saved as {path}, but its test restore could not run: {unproven.what}",
            seen=unproven.seen,
            fix=f"{unproven.fix or 'take another one'}; no tested snapshot is pruned in favor of this one",
            details={"changed": True, "snapshot": path, "manifest": sealed.shown(manifest), "proof": None},
        )
    return path, sealed.shown(manifest)


def _has_encrypted_secrets(gateway: Gateway) -> bool:
    """Judged by the first Secret, to spare other clusters the deep walk. A manifest without keys means "unknown"."""
    try:
        first = gateway.first_from(b"/registry/secrets/")
    except KubeopsError:
        return False  # the snapshot is complete, and must be kept even if the member has stopped responding
    return first is not None and envelope.key_of(first[1]) != envelope.IDENTITY


def _live_uid(gateway: Gateway) -> str:
    """The UID of kube-system; empty if it is unknown. Asking is quicker than searching the snapshot."""
    try:
        return identity.uid_of(gateway.get(identity.NAMESPACE_KEY))
    except KubeopsError:
        return ""  # the snapshot is complete, and must be kept even if the member has stopped responding


def needed(request: Request, size: int) -> int:
    """Return the free bytes without which a snapshot is refused. size: of the database."""
    return (2 if request.packing else 1) * size + temporary_etcd.RESERVE + request.headroom


def _expect_room(request: Request, size: int) -> None:
    """Refuse before the download starts, because the disk may be shared with etcd. size: of the database."""
    free, least = shutil.disk_usage(request.directory).free, needed(request, size)
    if free < least:
        reserve = temporary_etcd.RESERVE + request.headroom
        both = " (needed twice, for the plain and the packed file)" if request.packing else ""
        raise Refusal(
            f"not enough disk space in {request.directory} for a snapshot",
            seen=f"{free // 2**20} MiB are free, {least // 2**20} are needed: {size // 2**20} for the "
            f"database{both}, and {reserve // 2**20} in reserve; no snapshot was taken",
            fix="free up space there (for example with state=pruned and a lower retention), or use another directory",
            rule="no_room",
        )


def _proof(
    gateway: Gateway, plain: str, manifest: Mapping[str, Any], source: Source, canary: str
) -> tuple[dict[str, Any], KubeopsError | None]:
    """Run the test restore; returns its manifest fields, and the error if it could not run.

    Raises KubeopsError if it ran and failed: the snapshot is then unusable.
    """
    manifest_fields: dict[str, Any] = {"proof": None}
    try:
        manifest_fields["keys"] = gateway.keys_at(manifest["revision"])
    except KubeopsError as error:
        return manifest_fields, error
    try:
        manifest_fields["proof"] = prove(plain, manifest["revision"], {**manifest, **manifest_fields}, source, canary)
    except NotProvenError as error:
        return manifest_fields, error
    return manifest_fields, None


def _source_fields(chosen: choice.Choice, contents: Contents, saved: snapshot.Saved) -> dict[str, Any]:
    """Return the manifest fields that describe the source member and the database."""
    return {
        "format": 1,
        "cluster_id": chosen.status.cluster_id,
        "member": {"id": chosen.status.member.id, "name": chosen.status.member.name, "reason": chosen.reason},
        "quorum_lost": chosen.quorum_lost,
        "revision": contents.revision,
        "raft_index": contents.raft_index,
        "etcd_version": chosen.status.version,
        "size": saved.size,
        "sha256": saved.sha256,
    }


def _store(plain: str, stored: str, saved: snapshot.Saved, packing: Packing, packer: Packer | None) -> dict[str, Any]:
    """Compress and encrypt the file as requested; returns the manifest's ``stored`` field."""
    if not packing or packer is None:
        Path(plain).rename(stored)
        return {**packing.as_dict(), "size": saved.size, "sha256": saved.file_sha256}
    packer.pack(plain, stored, packing)
    return {**packing.as_dict(), "size": Path(stored).stat().st_size, "sha256": files.sha256(stored)}


def kubernetes_version() -> str:
    """Return the committed version of this node's API server static pod; empty if there is none."""
    manifest = files.read_text(f"{paths.MANIFESTS}/kube-apiserver.yaml")
    return upgrade_trial.committed(manifest) if manifest else ""


def entries(directory: str) -> list[retention.Entry]:
    """Return the snapshots in a directory that follow this collection's naming scheme."""
    return named(snapshot.listed(directory))


def named(paths: Iterable[str]) -> list[retention.Entry]:
    """Return the paths, local or remote, that follow this collection's naming scheme, oldest first."""
    found = []
    for path in paths:
        match = snapshot.NAME.fullmatch(Path(path).name)
        if match:
            taken_at = datetime.strptime(match["stamp"], _STAMP).replace(tzinfo=timezone.utc)
            found.append(retention.Entry(path, match["schedule"], taken_at, match["cluster"]))
    return sorted(found, key=lambda entry: entry.taken_at)


def abandoned(names: Iterable[str], arriving: str) -> list[str]:
    """Return the temporary files that interrupted runs left for the arriving file's cluster (pure)."""
    cluster = _cluster_of(arriving)
    partial = (name for name in names if name.endswith(snapshot.PARTIAL_SUFFIX))
    return [name for name in partial if cluster and _cluster_of(name[: -len(snapshot.PARTIAL_SUFFIX)]) == cluster]


def _cluster_of(name: str) -> str:
    """The cluster of a snapshot or of a manifest."""
    match = snapshot.NAME.fullmatch(name.removesuffix(snapshot.MANIFEST_SUFFIX))
    return match["cluster"] if match else ""


def origin(path: str, manifest: Mapping[str, Any], now: datetime) -> dict[str, Any]:
    """Return a snapshot's cluster and time, from its manifest or its file name (pure).

    The time is in UTC and whole seconds, so that it sorts as text. Unknown values are empty.
    """
    by_name = next(iter(named([path])), None)
    timestamp = manifest.get("taken_at")
    taken_at = by_name.taken_at if by_name else datetime.fromisoformat(timestamp) if timestamp else None
    return {
        "cluster_name": str(manifest.get("cluster_name") or (by_name.cluster_name if by_name else "")),
        "taken_at": taken_at.astimezone(timezone.utc).replace(microsecond=0).isoformat() if taken_at else "",
        "postdated": bool(taken_at and retention.is_postdated(taken_at, now)),
    }


def describe(entry: retention.Entry) -> dict[str, Any]:
    """Describe a snapshot from its size and manifest, without reading its content."""
    size = Path(entry.path).stat().st_size
    try:
        manifest = snapshot.read_manifest(entry.path)
    except KubeopsError:
        manifest = None
    wanted = (manifest or {}).get("stored", manifest or {}).get("size")
    now = clock.now()
    return {
        "path": entry.path,
        "schedule": entry.schedule,
        "taken_at": entry.taken_at.isoformat(),
        "age_seconds": int(backup_age.seconds(entry.taken_at, now)),
        "postdated": retention.is_postdated(entry.taken_at, now),
        "size": size,
        "manifest": manifest and sealed.shown(manifest),
        "condition": "no manifest" if manifest is None else "complete" if size == wanted else "size differs",
    }


def listed(directory: str) -> list[dict[str, Any]]:
    """Describe the snapshots in a directory, oldest first. Another run may remove some concurrently."""
    found = []
    for entry in entries(directory):
        with suppress(FileNotFoundError):
            found.append(describe(entry))
    return found


def dated(directory: str, cluster_name: str = "") -> tuple[list[retention.Entry], list[retention.Entry]]:
    """Return a directory's snapshots, oldest first, and separately the future-dated ones. "" means any cluster."""
    present, now = entries(directory), clock.now()
    of_cluster = retention.of_cluster(present, cluster_name) if cluster_name else present
    late = [entry for entry in of_cluster if retention.is_postdated(entry.taken_at, now)]
    return [entry for entry in of_cluster if entry not in late], late


def with_manifests(directory: str, cluster_name: str) -> list[retention.Entry]:
    """Return the snapshots with this cluster name, oldest first, except future-dated ones."""
    return [entry.with_manifest(_manifest(entry.path)) for entry in dated(directory, cluster_name)[0]]


def warning(path: str) -> str:
    """Return the warning for a future-dated snapshot (pure)."""
    return (
        f"{path} is dated in the future. The host's clock was wrong then, or is wrong now. Until that time, retention "
        "neither counts nor removes it, and snapshots are ordered by revision. Fix: if the clock is right now, and a "
        "newer snapshot passes state=verified, delete this one and its manifest manually."
    )


def surplus(
    directory: str, cluster_name: str, rules: Mapping[str, retention.Rule]
) -> list[tuple[retention.Entry, str]]:
    """Return this cluster's snapshots to prune, with reasons; none unless one of its snapshots can be verified.

    A snapshot with a higher revision than the newest verified one is kept, with all older ones, see lost_before. If the
    newest verified one has flaws, it supersedes only those that have them too, and the newest better one the rest.
    Future-dated snapshots are ignored: each would count as the newest, although later snapshots have more data.
    """
    present = with_manifests(directory, cluster_name)
    present = retention.without_namesakes(present, present[-1].uid) if present else []
    newest, gone = _behind(present, present, rules)
    if newest and newest.flaws:
        gone += _behind([entry for entry in present if entry.flaws < newest.flaws], present, rules)[1]
    return sorted(dict.fromkeys(gone), key=lambda found: found[0].taken_at)


def _behind(
    candidates: Sequence[retention.Entry], present: Sequence[retention.Entry], rules: Mapping[str, retention.Rule]
) -> tuple[retention.Entry | None, list[tuple[retention.Entry, str]]]:
    """Return the newest candidate that can be verified, and the snapshots that it supersedes.

    A candidate that supersedes nothing is not read, because older candidates cannot supersede anything either.
    """
    for candidate in reversed(candidates):
        found = retention.surplus(present, rules, clock.now(), candidate)
        if not found:
            return candidate, []
        try:
            stored_snapshot.check(candidate.path)
        except KubeopsError:
            continue
        limit = lost_before(present, candidate)
        return candidate, [pair for pair in found if pair[0].taken_at > limit]
    return None, []


def _manifest(path: str) -> dict[str, Any]:
    """Empty if it is missing or unreadable."""
    try:
        return snapshot.read_manifest(path) or {}
    except KubeopsError:
        return {}


def lost_before(present: Iterable[retention.Entry], newest: retention.Entry) -> datetime:
    """Return the time of the last snapshot with a higher revision than the newest; datetime.min if there is none.

    An etcd started on an empty disk begins at revision 1, whereas a restore raises the revision. So snapshots up to
    that time may be all that is left of the cluster.
    """
    reached = _revision(newest.path)
    ahead = (
        other.taken_at for other in present if other.taken_at < newest.taken_at and _revision(other.path) > reached
    )
    return max(ahead, default=datetime.min.replace(tzinfo=timezone.utc))


def _revision(path: str) -> int:
    return int(_manifest(path).get("revision", 0))


def prune(directory: str, cluster_name: str, rules: Mapping[str, retention.Rule]) -> list[tuple[retention.Entry, str]]:
    """Prune snapshots; returns those removed, with reasons.

    This needs no lock: a snapshot in progress has no final name yet, and it is harmless if another run removes a
    superseded snapshot first.
    """
    gone = surplus(directory, cluster_name, rules)
    for entry, __ in gone:
        snapshot.remove(entry.path)
    if gone:
        snapshot.sweep_manifests(directory)
    return gone
