# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes with systemd-resolved, as Ubuntu has it, beside one without: each kubelet has the resolver of its machine."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from .cluster import FULL_ONLY, Cluster
from .conftest import bundle_versions, own_lab

pytestmark = FULL_ONLY
LAYOUT = "cp1:control_plane,w1:workers,w2:workers"
WITH, WITHOUT = ("cp1", "w1"), ("w2",)
RESOLVER = "resolvConf: /run/systemd/resolve/resolv.conf"
START = """\
set -e
mkdir -p /etc/systemd/resolved.conf.d
sed -n 's/^nameserver /DNS=/p' /etc/resolv.conf | sed '1i [Resolve]' > /etc/systemd/resolved.conf.d/lab.conf
systemctl enable --now --quiet systemd-resolved
"""


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    """At the minor version before `version`, if the bundle has it."""
    older = [known for known in bundle_versions() if known.split(".")[1] == str(int(version.split(".")[1]) - 1)]
    cluster = make_cluster(own_lab("resolved"), older[-1] if older else version, LAYOUT)
    for node in WITH:
        cluster.sh(node, START)
        assert cluster.sh(node, "systemctl is-active systemd-resolved").strip() == "active"
    return cluster.created()


def assert_resolvers(cluster: Cluster) -> None:
    cluster.assert_healthy((*WITH, *WITHOUT))
    for node in (*WITH, *WITHOUT):
        assert (RESOLVER in cluster.sh(node, "cat /var/lib/kubelet/config.yaml")) is (node in WITH), node


def test_each_kubelet_has_its_own_resolver(cluster: Cluster) -> None:
    assert_resolvers(cluster)
    shared = cluster.kubectl("cp1", "-n kube-system get configmap kubelet-config -o yaml")
    assert RESOLVER not in shared
    again = cluster.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_an_upgrade_keeps_them(cluster: Cluster, version: str) -> None:
    if cluster.version == version:
        pytest.skip("the bundle has no version of the minor before")
    cluster.version = version
    run = cluster.run(playbook="upgrade_cluster")
    assert run.rc == 0, run.tail()
    assert_resolvers(cluster)
    again = cluster.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_a_changed_setting_reaches_every_node(cluster: Cluster) -> None:
    inherited = cluster.inventory_vars()["kubeops_kubelet_config"]
    cluster.created(kubeops_kubelet_config={**inherited, "maxPods": 77})
    nodes = json.loads(cluster.kubectl("cp1", "get nodes -o json"))["items"]
    assert [node["status"]["capacity"]["pods"] for node in nodes] == ["77"] * 3
    assert_resolvers(cluster)
    again = cluster.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
