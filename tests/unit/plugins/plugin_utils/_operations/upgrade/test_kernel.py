# SPDX-License-Identifier: GPL-3.0-or-later
"""No node gets a kernel on which the running Cilium exits."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._host import reboot
from ansible_collections.kubeops.cluster.plugins.module_utils._host.packages import newest
from ansible_collections.kubeops.cluster.plugins.module_utils._version import pins
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import kernel

from tests.role_variables import host

RUNNING = "6.12.48+deb13-amd64"


@pytest.mark.parametrize(
    ("apt", "dnf", "expected"),
    [
        ("Inst linux-image-7.2.6+deb14-amd64 (7.2.6-1 Debian:testing [amd64])", "", "7.2.6+deb14-amd64"),
        ("Inst linux-image-unsigned-7.2.0-9-generic (7.2.0-9.9 Ubuntu:26.10 [amd64])", "", "7.2.0-9-generic"),
        ("Inst linux-libc-dev [6.12.48-1] (7.2.6-1 Debian:testing [all])", "", RUNNING),
        ("Remv linux-image-7.2.6+deb14-amd64 [7.2.6-1]", "", RUNNING),
        ("", "kernel-core.x86_64    7.2.3-200.fc45    updates", "7.2.3-200.fc45"),
        ("", "kernel-ml.x86_64    7.2.3-1.el10.elrepo    elrepo-kernel", "7.2.3-1.el10.elrepo"),
        ("", "kernel-headers.x86_64    7.2.3-200.fc45    updates", RUNNING),
    ],
)
def test_the_kernel_of_the_next_boot(apt: str, dnf: str, expected: str) -> None:
    steps = [vars(step) for step in (*newest.simulated(apt), *newest.listed(dnf))]
    assert steps and reboot.newest_kernel([RUNNING, "0-rescue-1a2b"], steps) == expected


@pytest.mark.parametrize(
    ("cilium", "running", "coming", "due", "needed"),
    [
        ("v1.19.7", RUNNING, "7.2.0", "reboots", "1.19"),
        ("v1.20.1", RUNNING, "7.10.1", "packages", "1.20"),
        ("v1.17.18", RUNNING, "7.2.0", "reboots", "1.18"),
        ("v1.18.13", RUNNING, "7.2.0", "reboots", "1.18"),
        ("v1.18.14", RUNNING, "7.2.0", "reboots", ""),
        ("v1.21.0", RUNNING, "7.2.0", "reboots", ""),
        ("v1.19.7", RUNNING, "7.1.8", "reboots", ""),
        ("v1.19.7", RUNNING, "7.2.0", "runtime", ""),
        ("v1.19.7", "7.2.0", "7.2.1", "reboots", ""),
    ],
)
def test_refusals(cilium: str, running: str, coming: str, due: str, needed: str) -> None:
    seen = {"pod_networks": [{"name": "Cilium", "version": cilium}, {"name": "Calico", "version": "v1.0.0"}]}
    pending = {"kernels": {"running": running, "next": coming}}
    node = host("patch_nodes", ansible_play_hosts=["w1"])
    checks = [lambda: kernel.refuse_plan(node, needed={"w1": {"due": [due]}}, pending={"w1": pending}, seen=seen)]
    checks += [lambda: kernel.refuse_node(node, pending=pending, seen=seen)] if due == "reboots" else []
    for check in checks:
        if needed:
            with pytest.raises(Refusal, match=f"upgrade Cilium to {pins.newest('cilium', needed)} "):
                check()
        else:
            check()
