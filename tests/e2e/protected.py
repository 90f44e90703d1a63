# SPDX-License-Identifier: GPL-3.0-or-later
"""What the tests of a cluster with default settings share: its timers, their backups, and a Secret to search for."""

from __future__ import annotations

import base64
import hashlib
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .fault_generator.access import retried
from .fault_generator.user import DEFAULT
from .life.site import Client, Site

SNAPSHOTS = "/var/lib/kubeops/etcd-snapshots"
TIMERS = "systemctl is-active kubeops-etcd-backup.timer kubeops-renew-certificates.timer; true"
NAME = "searched"
# Computed, so that no file has it. No pod mounts it.
VALUE = hashlib.sha256(NAME.encode()).hexdigest()
ENCODED = base64.b64encode(VALUE.encode()).decode()
# Stored as it is, which proves that the search finds what etcd has.
PUBLIC = VALUE[::-1]
SEARCHED = "/etc /home /root /run /tmp /usr/local/lib /var"


def has_timers(site: Site, host: str) -> bool:
    return site.sh(host, TIMERS).split() == ["active", "active"]


def store_secret(site: Site) -> None:
    client = Client(site)
    client.api("POST", f"{DEFAULT}/secrets", {"metadata": {"name": NAME}, "data": {"value": ENCODED}})
    client.api("POST", f"{DEFAULT}/configmaps", {"metadata": {"name": NAME}, "data": {"value": PUBLIC}})


def secret_is_readable(site: Site) -> bool:
    client = Client(site)
    return bool(retried(lambda: client.api("GET", f"{DEFAULT}/secrets/{NAME}"))["data"]["value"] == ENCODED)


def files_with_secret(site: Site, *directories: Path) -> list[str]:
    """On the nodes, and in these directories of the controller."""
    assert any("/var/lib/etcd/" in file for file in _files_with(site, [PUBLIC]))
    return [*_files_with(site, [VALUE, ENCODED], *directories)]


def _files_with(site: Site, texts: list[str], *directories: Path) -> Iterator[str]:
    grep = ["grep", "-rlsF", "--exclude-dir=containerd", "--exclude-dir=bundle", *(f"-e{text}" for text in texts)]
    for host in site.node_names:
        yield from (f"{host}:{file}" for file in site.sh(host, f"{shlex.join(grep)} {SEARCHED}; true").split())
    if directories:
        yield from subprocess.run([*grep, *directories], capture_output=True, text=True, check=False).stdout.split()


def timer_backup(site: Site, host: str, directory: Path) -> Path:
    """Let the host's timer take a backup now, and save its files."""
    site.sh(host, "systemctl start kubeops-etcd-backup")
    name = max(site.sh(host, f"cd {SNAPSHOTS} && ls *-hourly.db").split())
    for file in site.sh(host, f"cd {SNAPSHOTS} && ls {name}*").split():
        (directory / file).write_bytes(base64.b64decode(site.sh(host, f"base64 {SNAPSHOTS}/{file}")))
    return directory / name
