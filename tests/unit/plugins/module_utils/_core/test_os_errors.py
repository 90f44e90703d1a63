# SPDX-License-Identifier: GPL-3.0-or-later
"""Operating system errors are reported with their cause."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import mount_table, os_errors

MOUNTS = r"""36 35 8:1 / / rw,relatime - ext4 /dev/sda1 rw
36 35 8:1 / /srv/my\040data rw,noatime - ext4 /dev/sdb1 rw
36 35 8:1 / /snap ro,nodev - squashfs /dev/loop0 rw
36 35 8:1 / /proc rw - proc proc rw
"""
FREE = {"/": 17, "/srv/my data": 0, "/snap": 0, "/proc": None}


def test_a_full_disk_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os_errors, "_mounts", lambda: mount_table.parse(MOUNTS))
    monkeypatch.setattr(os_errors, "_free", FREE.__getitem__)
    with pytest.raises(OSError) as error, open("/dev/full", "wb", buffering=0) as full:  # noqa: PTH123
        full.write(b"x")
    assert error.value.filename is None
    told = str(os_errors.explained(error.value))
    assert "disk on the node is full" in told
    assert "/srv/my data" in told
    assert "/snap" not in told


@pytest.mark.parametrize(("user", "word"), [(1000, "--become"), (0, "Input/output error")])
def test_who_is_not_root_is_told_so(user: int, word: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: user)
    assert word in str(os_errors.explained(PermissionError(13, "Permission denied", "/etc/kubernetes/admin.conf")))


def test_the_real_mounts_can_be_read() -> None:
    assert Path("/") not in os_errors.full_places(os_errors._mounts(), os_errors._free)
