# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A file system is full (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator

from ....module_utils._health.diagnosis.disk import PLAIN, is_full
from ....module_utils._health.diagnosis.model import LargeFile
from .model import API_SERVER, ETCD, Cause, Evidence, Node
from .remedy import Fix, inspect, shell

FULL = "no space left on device"
# Databases keep binary logs in /var/log too, and an audit log is a record that must stay.
TEXT_LOG = re.compile(r"/var/log/(?!.*audit)(.*\.log|syslog|messages)([.-]\d+)?")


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
                fix = next(filter(None, (freed(node, file) for file in largest)), None) or Fix(
                    "free disk space, or enlarge the disk", inspect(f"du -xah --max-depth=3 {path} | sort -h | tail")
                )
                yield Cause("start.disk", (node.host,), f"the file system of {path} is full", lines, fix)
                break


def freed(node: Node, file: LargeFile) -> Fix | None:
    """Move a file to another disk, or empty a log. Nothing else is ever offered for deletion."""
    path = file["path"]
    if not PLAIN.fullmatch(path + file["room"]):
        return None
    # A component that has exited waits for up to five minutes, unless the kubelet forgets its back-off.
    restart = " && systemctl restart kubelet" if node.crashed(ETCD) or node.crashed(API_SERVER) else ""
    if file["room"] and not file["open"]:
        moved = f"{file['room']}/kubeops-moved{path}"
        directory = moved.rpartition("/")[0]
        return Fix(
            f"move {path} to another disk, then find out what wrote it, or enlarge the disk",
            shell(f"umask 077 && mkdir -p {directory} && mv --backup=numbered {path} {moved}{restart}"),
            risk="no process has the file open, but only you can tell whether something needs it in this place",
            undo=shell(f"mv {moved} {path}"),
        )
    if TEXT_LOG.fullmatch(path):
        return Fix(
            f"empty {path}, then find out what wrote it, or enlarge the disk",
            shell(f"truncate --size 0 {path}{restart}"),
            risk="this cannot be undone. If you need the log, copy it elsewhere first",
        )
    return None
