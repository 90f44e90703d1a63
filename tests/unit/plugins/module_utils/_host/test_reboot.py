# SPDX-License-Identifier: GPL-3.0-or-later
"""What requires a reboot, and what does not."""

from __future__ import annotations

import time
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host import reboot

RUNNING, STARTED = "6.1.0-25-amd64", 1000.0


@pytest.mark.parametrize(
    ("installed", "found"),
    [
        ({}, ""),
        ({"6.1.0-25-amd64": 500}, ""),
        ({"6.1.0-25-amd64": 500, "6.1.0-28-amd64": 2000}, "6.1.0-28-amd64"),
        ({"6.1.0-9-amd64": 2000}, ""),
        ({"6.1.0-100-amd64": 2000, "6.1.0-28-amd64": 2000}, "6.1.0-100-amd64"),
        # It was there when the machine started with another one: somebody chose that.
        ({"6.1.0-25-amd64": 500, "6.1.0-28-amd64": 600}, ""),
        # A security update may keep the name.
        ({"6.1.0-25-amd64": 2000}, "6.1.0-25-amd64"),
        ({"0-rescue-0123456789abcdef": 2000}, ""),
    ],
)
def test_kernels(installed: dict[str, float], found: str) -> None:
    assert reboot.newer_kernel(RUNNING, installed, STARTED) == found


@pytest.mark.parametrize(
    ("kernel", "microcode", "found"),
    [
        (0, 0, []),
        (1, 1, []),
        (2, 1, ["needrestart: a newer build of the kernel is installed"]),
        (3, 2, ["needrestart: a newer kernel is installed", "needrestart: newer microcode is installed"]),
    ],
)
def test_needrestart(kernel: int, microcode: int, found: list[str]) -> None:
    output = f"NEEDRESTART-VER: 3.6\nNEEDRESTART-KSTA: {kernel}\nNEEDRESTART-UCSTA: {microcode}\n"
    assert reboot.parse_needrestart(output) == found


REQUIRED = """Core libraries or services have been updated since boot-up:
  * glibc
  * kernel

Reboot is required to fully utilize these updates.
More information: https://access.redhat.com/solutions/27943
"""


def test_needs_restarting() -> None:
    assert reboot.parse_needs_restarting(REQUIRED) == ["updated since the last boot: glibc, kernel"]
    assert reboot.parse_needs_restarting("Reboot should not be necessary.\n") == []
    assert reboot.parse_needs_restarting("") == [], "the plugin is not installed"


def dnf(directory: Path, script: str) -> Runner:
    (directory / "dnf").write_text(f"#!/bin/sh\n{script}; exit 1")
    (directory / "dnf").chmod(0o755)
    return Runner(SimpleNamespace(get_bin_path=lambda name, **__: str(directory / name)))


def test_an_error_of_dnf_is_not_a_node_without_updates(tmp_path: Path) -> None:
    with pytest.raises(KubeopsError, match="rpmdb open failed"):
        reboot._needs_restarting(dnf(tmp_path, "echo Error: rpmdb open failed >&2"))
    assert reboot._needs_restarting(dnf(tmp_path, "echo No such command: needs-restarting. >&2")) == []
    assert reboot._needs_restarting(dnf(tmp_path, f"echo '{REQUIRED}'"))


def test_this_machine_has_started() -> None:
    assert 0 < reboot.started_at() <= time.time() + 1
