# SPDX-License-Identifier: GPL-3.0-or-later
"""One machine that is control plane and worker at once, which gets its pod network later."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import VARIABLES

from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab

pytestmark = FULL_ONLY


@pytest.fixture(scope="module")
def made(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return make_cluster(own_lab("single"), version, "cp1:control_plane")


def test_first_without_a_pod_network_then_with_one(made: Cluster) -> None:
    made.extra_vars |= {"kubeops_cni": "none", "kubeops_node_taints": []}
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


def test_other_blank_strings_change_nothing(made: Cluster) -> None:
    texts = {variable.name for variable in VARIABLES if variable.type == "str" and not variable.choices}
    needed = {*made.variables(None), *made.inventory_vars(), "kubeops_image_repository", "kubeops_pod_subnet"}
    run = made.run("--diff", extra={**dict.fromkeys(texts - needed), "cluster_verify_depth": "full"})
    assert (run.rc, run.changed_hosts) == (0, {}), run.changed_tasks or run.tail()
