# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detects data directories of an etcd that runs as a host service instead of as kubeadm's static pod."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from .._core import files

# Environment files of etcd.service: this collection's, and that of Kubespray and kubekey.
ENVIRONMENTS = ("/etc/etcd/etcd.env", "/etc/etcd.env")
PROCESSES = Path("/proc")
_DATA_DIR = re.compile(r"^ETCD_DATA_DIR=[\"']?(.+?)[\"']?\s*$", re.MULTILINE)


def belongs_to_service(data_dir: str) -> bool:
    """Whether an etcd service is configured to use the directory, or is running on it."""
    directory = Path(data_dir).resolve()
    configured = (path for name in ENVIRONMENTS for path in _DATA_DIR.findall(files.read_text(name) or ""))
    if any(Path(path).resolve() == directory for path in configured):
        return True
    return is_in_use(data_dir)


def is_in_use(data_dir: str) -> bool:
    """Whether an etcd that is not a pod is running on the directory."""
    return Path(data_dir).resolve() / "member" / "snap" / "db" in _files_open_outside_pods()


def _files_open_outside_pods() -> Iterator[Path]:
    for process in PROCESSES.glob("[0-9]*"):
        # A process can exit, or close a file, at any moment.
        with suppress(OSError):
            if (process / "comm").read_bytes() == b"etcd\n" and b"kubepods" not in (process / "cgroup").read_bytes():
                for descriptor in (process / "fd").iterdir():
                    with suppress(OSError):
                        yield descriptor.readlink()
