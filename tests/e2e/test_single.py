# SPDX-License-Identifier: GPL-3.0-or-later
"""One machine that is control plane and worker at once, which gets its pod network later."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import VARIABLES

from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab

pytestmark = FULL_ONLY
NOT_DEFAULT = {"kubeops_cluster_name": "single", "kubeops_audit_policy": "default", "kubeops_dns_domain": "one.test"}


@pytest.fixture(scope="module")
def made(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return make_cluster(own_lab("single"), version, "cp1:control_plane")


def test_first_without_a_pod_network_then_with_one(made: Cluster) -> None:
    made.extra_vars |= {"kubeops_cni": "none", "kubeops_node_taints": [], **NOT_DEFAULT}
    run = made.run()
    assert run.rc == 0, run.tail()
    assert made.nodes()["cp1"]["ready"] == "False"
    again = made.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()

    made.created(kubeops_cni="bridge")
    made.assert_healthy(["cp1"])
    assert "taints" not in json.loads(made.kubectl("cp1", "get node cp1 -o json"))["spec"]
    again = made.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()


@pytest.mark.parametrize("playbook", ["create_cluster", "upgrade_cluster"])
def test_a_blank_image_repository_is_refused(made: Cluster, playbook: str) -> None:
    run = made.run(playbook=playbook, extra={"kubeops_image_repository": None})
    assert (run.rc, run.changed_hosts) == (2, {}), run.tail()
    assert "variables.blank" in run.refusals


@pytest.mark.parametrize(
    ("playbook", "given", "refusal"),
    [
        ("restore_etcd", {"kubeops_cluster_name": "", "kubeops_snapshot": "newest"}, "name has no value"),
        ("remove_node", {"kubeops_cluster_name": "", "node": "cp1"}, "name has no value"),
        ("backup_etcd", {"etcd_backup_directory": ""}, "snapshots has no value"),
        ("install_addons", {"addons_image_repository": "", "kubeops_extra_addons": ["metrics-server"]}, "has no value"),
    ],
)
def test_an_empty_string_is_refused(made: Cluster, playbook: str, given: dict[str, object], refusal: str) -> None:
    run = made.run(playbook=playbook, extra=given)
    assert (run.rc, run.changed_hosts) == (2, {}), run.tail()
    assert refusal in run.refusals


def test_other_null_strings_keep_the_settings(made: Cluster, tmp_path: Path) -> None:
    for name in NOT_DEFAULT:
        del made.extra_vars[name]
    texts = {variable.name for variable in VARIABLES if variable.type == "str" and not variable.choices}
    needed = {*made.variables(None), *made.inventory_vars(), "kubeops_image_repository", "kubeops_pod_subnet"}
    blank = dict.fromkeys([*(texts - needed), *NOT_DEFAULT, "kubernetes_packages_bin_dir"])
    (tmp_path / "blank.yml").write_text(json.dumps({"all": {"vars": blank}}))
    run = made.run("--diff", f"--inventory={tmp_path}/blank.yml", extra={"cluster_verify_depth": "full"})
    assert (run.rc, run.changed_hosts) == (0, {}), run.changed_tasks or run.tail()
