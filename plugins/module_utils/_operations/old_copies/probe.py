# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds a node's backup copies of replaced files and data, and operations that may still need them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timezone
from pathlib import Path

from ..._core import files, paths
from ..._etcd import restore_mark
from ..._host import static_pods
from ..._kubeadm import journal
from .plan import Copy, named

# kubeadm creates these in every upgrade: the manifests, and all etcd data.
KUBEADM = f"{paths.KUBERNETES}/tmp"
KUBEADM_COPIES = ("kubeadm-backup-manifests", "kubeadm-backup-etcd")
REPLACED_OBJECTS = f"{paths.STATE}/replaced-objects"
# Working copies of a snapshot, by directory and pattern.
LEFTOVERS = {paths.STATE: "snapshot-objects*", "/var/tmp": "kubeops-etcd-copy.*"}
# These exist until their operation has finished.
MARKERS = {
    paths.MIGRATION: "a migration",
    f"{paths.STATE}/etcd-restore": "a restore of etcd",
    "/etc/kubeops/rebuild": "a rebuild",
}


def unfinished() -> str:
    """Return the running or interrupted operation that may need the copies; empty if there is none."""
    began = journal.unfinished()
    if began:
        return f"kubeadm {began['operation']} did not finish on this node"
    if journal.running():
        return "another process is changing this node"
    if operation := next((name for marker, name in MARKERS.items() if Path(marker).exists()), ""):
        return f"{operation} is unfinished"
    if any(Path(static_pods.STOPPED).glob("*.yaml")):
        return "a restore, a rescue or stop_cluster has stopped static pods"
    incoming = sorted(Path(paths.PKI).rglob("*-next.key"))
    return f"a CA rotation is in progress ({incoming[0]})" if incoming else ""


def find(data_dirs: Sequence[str]) -> list[Copy]:
    """Every copy on this node."""
    return [*_replaced(), *_kubeadm(), *_leftovers(), *(copy for data_dir in data_dirs for copy in _etcd(data_dir))]


def _replaced() -> Iterator[Copy]:
    listed = (path for directory in (files.BACKUP_ROOT, REPLACED_OBJECTS) for path in Path(directory).rglob("*"))
    found = (named(str(path)) for path in listed if path.is_file())
    return (copy for copy in found if copy)


def _kubeadm() -> Iterator[Copy]:
    for original in KUBEADM_COPIES:
        for path in Path(KUBEADM).glob(f"{original}-*"):
            taken_at = datetime.fromtimestamp(path.stat().st_mtime, timezone.utc)
            yield Copy(str(path), f"{KUBEADM}/{original}", taken_at)


def _leftovers() -> Iterator[Copy]:
    for path in (path for directory, pattern in LEFTOVERS.items() for path in Path(directory).glob(pattern)):
        yield Copy(str(path), str(path), datetime.fromtimestamp(path.lstat().st_mtime, timezone.utc), is_leftover=True)


def _etcd(data_dir: str) -> Iterator[Copy]:
    """A member's old data, unless it may be the only data left, as after a restore that has not started etcd yet."""
    if not Path(data_dir, "member").exists() or restore_mark.untouched(data_dir):
        return
    directory = Path(data_dir)
    for path in (*directory.glob("member.*"), *directory.parent.glob(f"{directory.name}.*")):
        copy = named(str(path))
        if copy and path.is_dir() and Path(copy.original) in (directory, directory / "member"):
            # Both naming schemes are copies of the same data.
            yield Copy(copy.path, str(directory / "member"), copy.taken_at)
