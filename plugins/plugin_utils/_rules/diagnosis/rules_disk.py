# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A file system is full (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Iterator

from ....module_utils._health.diagnosis.disk import is_full
from .model import API_SERVER, ETCD, Cause, Evidence
from .remedy import Fix, inspect

FULL = "no space left on device"


def full_disk(seen: Evidence) -> Iterator[Cause]:
    """A file system is full now. Log lines alone do not count, since space may have been freed."""
    for node in seen.reachable:
        for path, disk in (node.facts.get("disk") or {}).items():
            if is_full(disk):
                largest = node.large_files.get(path) or ()
                free = node.quote(path, f"{disk['free_mib']} of {disk['total_mib']} MiB free")
                sizes = ", ".join(f"{file['path']} ({file['mib']} MiB)" for file in largest)
                logged = [node.search(source, FULL) for source in (ETCD, "kubelet", *node.runtime_units, API_SERVER)]
                lines = (free, node.quote("largest files", sizes) if sizes else "", *logged)
                yield Cause("start.disk", (node.host,), f"the file system of {path} is full", lines, make_room(path))
                break


def make_room(path: str) -> Fix:
    """Nothing shows who needs a file. A database that the full disk has stopped has none open, and some end in .log."""
    text = (
        "delete or move files that you do not need, or enlarge the disk. Then restart the kubelet, to end its back-off"
    )
    return Fix(text, inspect(f"du -xah --max-depth=3 {shlex.quote(path)} | sort -h | tail"))
