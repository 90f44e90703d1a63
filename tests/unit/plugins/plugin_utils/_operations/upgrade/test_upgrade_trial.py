# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a rollback, requests that are refused, and what an upgrade or a restore leaves to do."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import files
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.model import Settings, sandbox_image
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.etcd_pin import stale_pins
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.etcd_aftermath import version_warning
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import upgrade, upgrade_steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade.upgrade_trial import plan_rollback

from .test_upgrade_steps import host

OLD, NEW = "v1.35.6", "v1.36.3"
PINNED = {"kubeops_kubeadm_extra": {"ClusterConfiguration": {"etcd": {"local": {"imageTag": "3.5.32-0"}}}}}


def node(version: str, previous: str = "", ready: bool = True) -> dict[str, Any]:
    return {"components": {"kube-apiserver": {"version": version, "previous": previous}}, "api_ready": ready}


def test_a_broken_api_server_is_rolled_back_first() -> None:
    found = plan_rollback({"cp1": node(NEW, OLD), "cp2": node(OLD), "cp3": node(NEW, OLD, ready=False)}, "1.35.6")
    assert found["hosts"] == ["cp3", "cp1"]
    assert found["hop"] == {"kind": "rollback", "from": "1.36.3", "to": "1.35.6"}


@pytest.mark.parametrize(("other", "said"), [(node(NEW, OLD), "its commit has begun"), (node(NEW), "no trial is in")])
def test_a_committed_upgrade_is_not_rolled_back(other: dict[str, Any], said: str) -> None:
    with pytest.raises(Refusal, match=said):
        plan_rollback({"cp1": node(NEW), "cp2": other}, "1.35.6")


@pytest.mark.parametrize("wanted", ["1.35.6", "1.36.3"])
def test_a_second_rollback_has_nothing_to_do(wanted: str) -> None:
    assert plan_rollback({"cp1": node(OLD)}, wanted)["hosts"] == []


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"upgrade_cluster_mode": "commit"}, "use one of upgrade, trial, rollback"),
        ({"upgrade_cluster_unpin_etcd": "true", "upgrade_cluster_mode": "trial"}, "does not upgrade etcd"),
        ({"upgrade_cluster_unpin_etcd": "true", "upgrade_cluster_etcd": "false"}, "does not upgrade etcd"),
        ({"upgrade_cluster_unpin_etcd": "true", **PINNED}, "would pin etcd again"),
    ],
)
def test_requests_that_are_refused(given: dict[str, Any], said: str) -> None:
    with pytest.raises(KubeopsError, match=said):
        upgrade.refuse_mode(host(**given))


def test_a_pin_that_only_the_cluster_has_is_a_warning() -> None:
    (warning,) = stale_pins([PINNED, PINNED, {}])
    assert "3.5.32-0" in warning and "upgrade_cluster_unpin_etcd=true" in warning
    assert stale_pins([{"kubeops_kubeadm_extra": {"ClusterConfiguration": {"dns": {"imageTag": "v1"}}}}]) == []


@pytest.mark.parametrize("before", ["1.33.4", "1.35.6", "1.36.0"])
@pytest.mark.parametrize(
    ("name", "version"), [("containerd", "1.7.2"), ("containerd", "2.3.4"), ("crio", "1.35.0"), ("docker", "28.0.0")]
)
def test_the_sandbox_image_becomes_that_of_a_new_node(name: str, version: str, before: str) -> None:
    facts = {"kubeops_upgrade": {"runtime": {"name": name, "managed": True}}}
    options = upgrade_steps.sandbox(host(ansible_facts=facts, kubeops_image_repository="mirror:5000/k8s"))
    assert options

    def written(kubernetes: str) -> str:
        entries = files.config_files(Settings(name, version, sandbox_image("mirror:5000/k8s", kubernetes)))
        return str(next(one["file"]["content"] for one in entries if one["file"]["path"] == options["path"]))

    assert re.sub(options["regexp"], options["replace"], written(before)) == written("1.36.3")


@pytest.mark.parametrize(("managed", "image"), [(False, ""), (True, "registry.k8s.io/pause:3.10")])
def test_the_sandbox_image_of_the_user_stays(managed: bool, image: str) -> None:
    facts = {"kubeops_upgrade": {"runtime": {"name": "containerd", "managed": managed}}}
    assert upgrade_steps.sandbox(host(ansible_facts=facts, container_runtime_sandbox_image=image)) is None


@pytest.mark.parametrize(
    ("data", "running", "advice"),
    [
        ("v1.34.3", "1.34.3", ""),
        ("", "1.34.3", ""),
        ("v1.33.4", "v1.34.3", "upgrade_cluster -e kubeops_version=1.34.3"),
        ("v1.35.6", "v1.34.3", "upgrade_cluster -e kubeops_version=1.35.6"),
        ("v1.33.4", "v1.35.6", "create the cluster with 1.33.4"),
    ],
)
def test_a_snapshot_of_another_version_says_what_to_run(data: str, running: str, advice: str) -> None:
    lines = version_warning(data, running)
    assert advice in lines[-1] if advice else lines == []
