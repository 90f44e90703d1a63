# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes need something without an upgrade."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import patch
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

CURL = [{"action": "upgrade", "target": "curl", "reason": "1 to 2"}]
KERNEL = ["kernel 6.1.0-28-amd64 was installed since the last start"]


def host(installed: str = "v2.2.5", **given: Any) -> Host:
    facts = {"kubeops_upgrade": {"name": "node-w1", "runtime": {"version": installed}}}
    known = {"inventory_hostname": "w1", "ansible_play_hosts": ["w1"], "ansible_facts": facts, "patch_nodes_only": []}
    return Host({**known, **given})


def needed(
    packages: Sequence[dict[str, str]] = (),
    reboot: Sequence[str] = (),
    installed: str = "v2.2.5",
    running: str = "containerd://2.2.5",
    **given: Any,
) -> dict[str, Any]:
    """By default, of a node that has all it needs."""
    seen = {"cluster": {"nodes": [{"name": "node-w1", "runtime_version": running}]}}
    return patch.needs(host(installed, **given), pending={"packages": packages, "reboot": reboot}, seen=seen)


@pytest.mark.parametrize(
    ("needs", "given", "due"),
    [
        ({}, {}, []),
        ({"packages": CURL}, {}, ["packages"]),
        ({"reboot": KERNEL}, {}, ["reboots"]),
        ({}, {"kubeops_container_runtime_version": "2.2.5"}, []),
        ({}, {"kubeops_container_runtime_version": "v2.3.0"}, ["runtime"]),
        ({"installed": "1.6.20~ds1"}, {}, []),
        # A run that was killed had installed it, and did not restart the service.
        ({"running": "containerd://2.1.4"}, {"kubeops_container_runtime_version": "2.2.5"}, ["runtime"]),
        ({"packages": CURL, "reboot": KERNEL}, {"patch_nodes_only": ["reboots"]}, ["reboots"]),
        ({"packages": CURL, "reboot": KERNEL}, {"patch_nodes_only": "packages,runtime"}, ["packages"]),
        ({"packages": CURL, "reboot": KERNEL}, {"patch_nodes_only": "packages, reboots"}, ["packages", "reboots"]),
    ],
)
def test_what_a_node_needs(needs: dict[str, Any], given: dict[str, Any], due: list[str]) -> None:
    assert needed(**needs, **given)["due"] == due


def test_reasons() -> None:
    found = needed(CURL * 7, KERNEL, "1.6.20~ds1", "containerd://1.6.20~ds1", kubeops_container_runtime_version="2.2.5")
    assert [(one["change"], one["reason"]) for one in found["work"]] == [
        ("install 7 packages", "newer in the repositories: curl, curl, curl, curl, curl and 2 more"),
        ("install container runtime 2.2.5", "the node has 1.6.20"),
        ("reboot", KERNEL[0]),
    ]


def test_a_cluster_that_does_not_answer_is_the_plans_matter() -> None:
    assert patch.needs(host(), pending={"packages": [], "reboot": []}, seen={"msg": "no API server"})["due"] == []


def test_unknown_work_is_refused() -> None:
    with pytest.raises(
        Refusal,
        match=r"patch_nodes_only has the unknown value 'reboot'\. Fix: use one or more of packages, runtime, reb",
    ):
        patch.refuse_request(host(patch_nodes_only="reboot", kubeops_patches=""))


def test_kubernetes_is_kept_from_updates() -> None:
    asked = patch.facts(host(patch_nodes_only="packages", kubeops_container_runtime_version="2.2.5"))
    assert asked["packages"] and {"kubelet", "kubeadm", "containerd*"} <= set(asked["keep"])
    assert not patch.facts(host(patch_nodes_only=["reboots"]))["packages"]


def with_swap(due: str, only: Sequence[str]) -> None:
    pending = {"w1": {"swap": ["dev-vda2.swap"]}}
    patch.refuse_swap(host(patch_nodes_only=only), needed={"w1": {"due": [due]}}, pending=pending)


@pytest.mark.parametrize("due", ["packages", "reboots"])
def test_a_reboot_that_turns_swap_on_is_refused(due: str) -> None:
    with pytest.raises(Refusal, match=r"w1: dev-vda2\.swap"):
        with_swap(due, patch.KINDS)
    with_swap("packages", ["packages"])
    with_swap("runtime", patch.KINDS)
