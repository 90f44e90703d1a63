# SPDX-License-Identifier: GPL-3.0-or-later
"""What apt and dnf say of newer versions."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import newest

# apt 2.6 and dnf 4.14.
APT = """\
The following packages will be upgraded:
  libc6
Remv libold [1.0-1]
Inst libc6 [2.36-9+deb12u10] (2.36-9+deb12u13 Debian:12.12/oldstable [amd64]) []
Inst linux-image-6.1.0-41-amd64 (6.1.158-1 Debian-Security:12/oldstable-security [amd64])
Conf libc6 (2.36-9+deb12u13 Debian:12.12/oldstable [amd64])
"""
DNF = """\

glibc.x86_64            2.34-168.el9_6.23        baseos
kernel.x86_64           5.14.0-570.el9           baseos
Obsoleting Packages
glibc.x86_64            2.34-168.el9_6.23        baseos
    glibc32.x86_64      2.34-1.el9               @System
"""


def test_a_failed_dnf_does_not_mean_that_all_is_up_to_date(monkeypatch: pytest.MonkeyPatch) -> None:
    failed = SimpleNamespace(rc=1, stdout="", stderr="Error: Failed to download metadata for repo 'baseos'")
    runner: Any = SimpleNamespace(which=lambda _name: None, run=lambda _argv, **_options: failed)
    monkeypatch.setattr(newest, "_lines", lambda _runner, _names: [])
    with pytest.raises(KubeopsError, match="baseos"):
        newest.upgrade(runner, (), check_mode=True)


def test_steps() -> None:
    assert [(step.action, step.target, step.reason) for step in newest.simulated(APT)] == [
        ("remove", "libold", "1.0-1 to none"),
        ("upgrade", "libc6", "2.36-9+deb12u10 to 2.36-9+deb12u13"),
        ("install", "linux-image-6.1.0-41-amd64", "none to 6.1.158-1"),
    ]
    assert [step.target for step in newest.listed(DNF)] == ["glibc", "kernel"]
    assert newest.simulated("0 upgraded, 0 newly installed") == newest.listed("") == []


def test_a_container_runtime_that_stays_is_named_with_its_version() -> None:
    """Held already, known but not installed, installed, and another package."""
    listed = "containerd.io\thi \t1-1\t\ndocker.io\tun \t\t\ncontainerd\tii \t1.7.27-1\t\nlibc6\tii \t2\t\n"
    assert newest.named(listed, ["containerd*", "docker*"]) == ["containerd=1.7.27-1"]
