# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a member's data directory from a snapshot. If it is interrupted at any point, the next run completes it.

In the data directory, in this order:

    restored.N.partial/ etcdutl writes here
    restored/           complete: `member` and `restored.json`, which identifies the snapshot and the files
    member.<time>/      the old data, renamed
    member/             the new data, renamed
    restored.json       moved last: the restore is done
"""

from __future__ import annotations

import fcntl
import hashlib
import json
import os
import shlex
import shutil
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .._core import clock, files
from .._core.errors import KubeopsError, Refusal
from .._core.plan import Plan, Step
from .._core.runner import Runner
from .._host import duplicate_manifests
from . import child_process, restore_mark, snapshot, stored_snapshot
from .packing import Packer
from .programs import RESTORER, Source, can_bump
from .restore_mark import MARK

RESTORE, KEEP_ASIDE, PLACE, FINISH, CLEAN = "restore", "keep_aside", "place", "finish", "clean"
BLOCK = 512  # bytes, the unit of st_blocks
WATCHES = (
    "the restored revision is not higher than the last one that clients saw: restart all clients that watch etcd, "
    "starting with the API servers"
)


@dataclass(frozen=True)
class Request:
    """The options of the etcd_restore module."""

    snapshot: str
    data_dir: str
    name: str
    initial_cluster: Mapping[str, str]
    token: str = "etcd-cluster"
    bump_revision: int = 0
    above_revision: int = 0
    expect_sha256: str = ""
    without_hash: bool = False
    timeout: float = 1800.0

    def bump(self, revision: int) -> int:
        """Return the revision bump for a snapshot at this revision, so that it exceeds any that clients have seen."""
        return self.bump_revision + max(0, self.above_revision - revision) if self.bump_revision else 0

    def identity(self, sha256: str, bump: int) -> str:
        """Return a hash that identifies a restore: the same identity produces the same data."""
        # An interrupted restore has stored this hash, so the list keeps its shape. True stands for --mark-compacted.
        inputs = [sha256, self.name, sorted(self.initial_cluster.items()), self.token, bump, True]
        return hashlib.sha256(json.dumps(inputs).encode()).hexdigest()


@dataclass(frozen=True)
class Observed:
    """The state of the data directory.

    Attributes:
        has_data: member data exists.
        current: that data came from this restore, and etcd has not started on it.
        ready: a complete restore with this identity is waiting to be moved into place.
        unfinished: a restore with this identity is in place, but its marker file is not.
        leftovers: an interrupted run left files behind.
    """

    has_data: bool
    current: bool
    ready: bool
    unfinished: bool
    leftovers: bool = False


@dataclass(frozen=True)
class Layout:
    """The paths in one data directory."""

    data_dir: str

    @property
    def member(self) -> Path:
        """Where etcd has its data."""
        return Path(self.data_dir, "member")

    @property
    def partial(self) -> Path:
        """Where etcdutl writes. The name is unique per run, so an interrupted run's directory cannot interfere."""
        return Path(self.data_dir, f"restored.{os.getpid()}.partial")

    def leftovers(self) -> list[Path]:
        """Directories left by interrupted runs."""
        return [*Path(self.data_dir).glob("restored.*.partial"), *([self.ready] if self.ready.exists() else [])]

    @property
    def ready(self) -> Path:
        """Where a complete restore waits."""
        return Path(self.data_dir, "restored")

    @property
    def mark(self) -> Path:
        """The marker file that records a completed restore."""
        return Path(self.data_dir, MARK)


def run(request: Request, source: Source, packer: Packer, *, act: bool, stopped: bool = True) -> dict[str, Any]:
    """Verify, observe, plan, refuse or act, verify; returns the module's result.

    stopped: require etcd to be stopped. If false, all other checks run and nothing is changed.
    """
    started, layout = clock.monotonic(), Layout(request.data_dir)
    _refuse_unknown_name(request)
    _refuse_occupied(layout)
    duplicate_manifests.refuse("etcd")
    if stopped:
        _refuse_running(layout)
    stored = stored_snapshot.opened(request.snapshot, packer, without_hash=request.without_hash)
    with source.located([RESTORER]) as programs, stored as (plain, facts):
        _refuse_other(request, facts)
        if request.bump_revision:
            require_bump(source, programs[RESTORER])
        bump = request.bump(facts.revision)
        identity = request.identity(facts.sha256, bump)
        decided = plan(layout, observe(layout, identity))
        _refuse_without_room(request, facts, decided)
        kept = str(layout.member) + f".{clock.now():%Y%m%dT%H%M%SZ}" if _has(decided, KEEP_ASIDE) else ""
        if act and stopped and decided.changed:
            steps = _Restore(request, layout, source.runner, programs[RESTORER], identity, kept)
            steps.carry_out(decided, plain, facts, bump)
            _verify(layout, identity)
    return {
        **decided.as_result(),
        "kept": kept,
        "verification": facts.as_dict(),
        "revision": facts.revision + bump,
        "cluster_id": cluster_id(request.initial_cluster.values(), request.token),
        "seconds": round(clock.monotonic() - started, 3),
        "warnings": [WATCHES] if facts.revision + bump <= request.above_revision else [],
    }


def cluster_id(peer_urls: Iterable[str], token: str) -> str:
    """Return the decimal ID of a cluster created with this token and these peer URLs (pure).

    genID in https://github.com/etcd-io/etcd/blob/main/server/etcdserver/api/membership/cluster.go, and member.go there.
    """
    members = sorted(_first_64_bits((url + token).encode()) for url in peer_urls)
    return str(int.from_bytes(_first_64_bits(b"".join(members)), "big"))


def _first_64_bits(text: bytes) -> bytes:
    return hashlib.new("sha1", text, usedforsecurity=False).digest()[:8]


def observe(layout: Layout, identity: str) -> Observed:
    """Inspect the data directory."""
    mark, waiting = restore_mark.read(layout.mark), restore_mark.read(layout.ready / MARK)
    has_data = layout.member.exists()
    same = waiting.get("identity") == identity
    return Observed(
        has_data=has_data,
        current=has_data and mark.get("identity") == identity and bool(restore_mark.untouched(layout.data_dir)),
        ready=same and (layout.ready / "member").exists(),
        unfinished=same and not (layout.ready / "member").exists() and has_data,
        leftovers=bool(layout.leftovers()),
    )


def plan(layout: Layout, seen: Observed) -> Plan:
    """Return what is left to do (pure)."""
    if seen.current:
        clean = Step(CLEAN, str(layout.ready), "left by an interrupted run")
        return Plan.listing(clean) if seen.leftovers else Plan()
    finish = Step(FINISH, str(layout.mark), "records which snapshot the data came from")
    if seen.unfinished:
        return Plan.listing(finish)
    steps = []
    if not seen.ready:
        steps.append(Step(RESTORE, str(layout.ready), "the snapshot has not been restored on this member"))
    if seen.has_data:
        steps.append(Step(KEEP_ASIDE, str(layout.member), "the old data is moved aside and kept"))
    steps.append(Step(PLACE, str(layout.member), "etcd starts from the restored data"))
    return Plan.listing(*steps, finish)


def _has(decided: Plan, action: str) -> bool:
    return any(step.action == action for step in decided.steps)


@dataclass
class _Restore:
    """The steps of one restore."""

    request: Request
    layout: Layout
    runner: Runner
    restorer: str
    identity: str
    kept: str

    def carry_out(self, decided: Plan, plain: str, facts: snapshot.Facts, bump: int) -> None:
        """Apply the steps in order."""
        for step in decided.steps:
            if step.action == RESTORE:
                self._restore(plain, facts, bump)
            elif step.action == KEEP_ASIDE:
                self._rename(self.layout.member, Path(self.kept))
            elif step.action == PLACE:
                self._rename(self.layout.ready / "member", self.layout.member)
            elif step.action == FINISH:
                self._rename(self.layout.ready / MARK, self.layout.mark)
                self._clean()
            else:
                self._clean()

    def _restore(self, plain: str, facts: snapshot.Facts, bump: int) -> None:
        Path(self.request.data_dir).mkdir(mode=0o700, parents=True, exist_ok=True)
        self._clean()
        words = command(self.restorer, self.request, plain, str(self.layout.partial), facts, bump)
        child_process.restore(self.runner, child_process.killed_with_module(self.runner, words), self.request.timeout)
        made = self.layout.partial
        _give_to_owner_of(self.request.data_dir, made)
        _sync_tree(made)
        mark = {
            "identity": self.identity,
            "snapshot": facts.as_dict(),
            "above_revision": self.request.above_revision,
            "files": restore_mark.fingerprint(made / "member"),
        }
        files.write_atomic(str(made / MARK), json.dumps(mark, indent=2, sort_keys=True) + "\n", mode=0o600)
        self._rename(made, self.layout.ready)

    def _clean(self) -> None:
        for left in self.layout.leftovers():
            # Renamed first: half deleted, it might lack the marker that shows whose it is.
            shutil.rmtree(left.rename(self.layout.partial) if left == self.layout.ready else left)

    def _rename(self, source: Path, target: Path) -> None:
        source.rename(target)
        files.sync_directory(self.request.data_dir)


def command(restorer: str, request: Request, plain: str, data_dir: str, facts: snapshot.Facts, bump: int) -> list[str]:
    """Return the command line of etcdutl or etcdctl (pure)."""
    cluster = ",".join(f"{name}={url}" for name, url in request.initial_cluster.items())
    words = [
        restorer, "snapshot", "restore", plain, f"--name={request.name}", f"--initial-cluster={cluster}",
        f"--initial-cluster-token={request.token}", f"--data-dir={data_dir}",
        f"--initial-advertise-peer-urls={request.initial_cluster[request.name]}",
    ]  # fmt: skip
    if bump:
        words += [f"--bump-revision={bump}", "--mark-compacted"]
    if facts.proven_by != "trailer":
        words.append("--skip-hash-check")  # there is none, or it was compared with the manifest's
    return words


def _refuse_unknown_name(request: Request) -> None:
    if request.name not in request.initial_cluster:
        raise Refusal(
            f"{request.name} is not a member of the restored cluster",
            seen=f"initial_cluster has {', '.join(sorted(request.initial_cluster)) or 'no member'}",
            fix="add this member and its peer URL to initial_cluster",
            rule="unknown_member",
        )


def _refuse_occupied(layout: Layout) -> None:
    """A restore deletes this directory. Its own has the marker or is empty; another may be from a manual restore."""
    if layout.ready.is_file() or (any(layout.ready.glob("*")) and not (layout.ready / MARK).exists()):
        aside = f"{layout.ready.parent}-restored-manually"  # kubeadm join needs an empty data directory
        raise Refusal(
            f"the restore needs the path {layout.ready}, which has other data",
            seen=f"it has no {MARK}",
            fix=f"move it ({shlex.join(['mv', str(layout.ready), aside])}), then run again",
            rule="restore_occupied",
        )


def _refuse_running(layout: Layout) -> None:
    """etcd holds a lock on its database for as long as it runs."""
    try:
        with (layout.member / "snap" / "db").open("rb+") as database:
            fcntl.flock(database, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except FileNotFoundError:
        return
    except BlockingIOError as error:
        raise Refusal(
            f"etcd is still running on {layout.data_dir}",
            seen=f"{layout.member}/snap/db is locked",
            fix="stop etcd on every member, then run again",
            rule="etcd_runs",
        ) from error


def _refuse_other(request: Request, facts: snapshot.Facts) -> None:
    if request.expect_sha256 and facts.sha256 != request.expect_sha256:
        raise Refusal(
            f"{request.snapshot} is not the expected snapshot",
            seen=f"SHA-256 {facts.sha256}, expected {request.expect_sha256}",
            fix="copy the same snapshot to every member",
            rule="another_snapshot",
        )


def _refuse_without_room(request: Request, facts: snapshot.Facts, decided: Plan) -> None:
    if not _has(decided, RESTORE):
        return
    existing = next(path for path in (Path(request.data_dir), *Path(request.data_dir).parents) if path.exists())
    if not os.access(existing, os.W_OK):
        raise Refusal(
            f"{request.data_dir} is not writable",
            seen=f"{existing} is read-only; nothing was changed",
            fix="repair the disk and mount it read-write, or mount an empty disk there",
            rule="read_only",
        )
    # Leftovers of interrupted runs are removed first, so they count as free space.
    left = sum(_disk_use(path) for path in Layout(request.data_dir).leftovers())
    free, needed = shutil.disk_usage(existing).free + left, facts.size + child_process.ROOM_FOR_LOG
    if free < needed:
        raise Refusal(
            f"not enough disk space in {request.data_dir} for the restored data",
            seen=f"{free // 2**20} MiB are free, {needed // 2**20} are needed; nothing was changed",
            fix=f"free up space there, or stop this etcd, move {request.data_dir}/member to another disk, and run "
            "again; " + _kept_aside(request.data_dir),
            rule="no_room",
        )


def _kept_aside(data_dir: str) -> str:
    """Return what the operator must know about member.<time> before deleting it to free up space."""
    if restore_mark.untouched(data_dir) or not Layout(data_dir).member.exists():
        return (
            "do not delete member.<time>: etcd has not started since the last restore, so it holds the last live data"
        )
    return "member.<time> holds old data from earlier restores"


def _disk_use(directory: Path) -> int:
    return sum(path.lstat().st_blocks * BLOCK for path in directory.rglob("*"))


def require_bump(source: Source, restorer: str) -> None:
    """Refuse a binary that cannot raise the revision."""
    if not can_bump(source.runner, restorer):
        raise Refusal(
            f"{Path(restorer).name} cannot bump the revision, so clients that watch etcd would miss events",
            seen="it has no --bump-revision, so it is older than 3.5.10; nothing was changed",
            fix=source.how_to_install([RESTORER], "the latest etcd 3.5")
            + "; or set etcd_restore_bump_revision (in the module: bump_revision) to 0, and restart every etcd client",
            rule="no_bump",
        )


def _verify(layout: Layout, identity: str) -> None:
    left = plan(layout, observe(layout, identity))
    if left.changed:
        raise KubeopsError(
            "the etcd data directory is not in the expected state after the restore",
            seen="; ".join(step.reason for step in left.steps), fix="stop etcd, then run again",
        )  # fmt: skip


def _give_to_owner_of(data_dir: str, made: Path) -> None:
    owner = Path(data_dir).stat()
    if owner.st_uid != os.geteuid():
        for path in (made, *made.rglob("*")):
            os.chown(path, owner.st_uid, owner.st_gid)


def _sync_tree(directory: Path) -> None:
    for path in (*directory.rglob("*"), directory):
        files.sync_directory(str(path)) if path.is_dir() else files.sync(str(path))
