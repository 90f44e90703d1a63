# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests and the benchmark of rebuild_cluster share."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from .cluster import Cluster

OLD, NEW = ("cp1", "cp2", "cp3"), ("new1", "new2", "new3")
GOAL = 1.5


def control_planes(names: Iterable[str]) -> str:
    return ",".join(f"{name}:control_plane" for name in names)


def identity(cluster: Cluster, name: str = "identity") -> Path:
    """A private age key that lasts as long as the lab."""
    path = cluster.inventory.with_name(f"{name}.age")
    if not path.exists():
        subprocess.run(["age-keygen", "-o", path], check=True, capture_output=True)
    return path


def recipient(cluster: Cluster) -> str:
    return subprocess.check_output(["age-keygen", "-y", identity(cluster)], text=True).strip()


def install_age(cluster: Cluster) -> None:
    """Nodes have no package mirror."""
    ansible = cluster.command()[0].removesuffix("-playbook")
    copy = ["-m", "copy", "-a", f"src={shutil.which('age')} dest=/usr/bin/age mode=0755"]
    argv = [ansible, "all:!workers", "-i", str(cluster.inventory), *copy]
    subprocess.run(argv, env=cluster.environment, stdin=subprocess.DEVNULL, check=True, capture_output=True)


def destroy(cluster: Cluster, *names: str) -> None:
    """Power off without a shutdown, and delete the disks."""
    cluster.lab("rm", "--id", cluster.lab_id, *names)
