# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster gets more Service addresses at its creation and later, and gives them up. The tests run in this order."""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from . import migration
from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab
from .migration import not_refused, run, said, succeeds

pytestmark = FULL_ONLY
VARIABLE, CREATE = "kubeops_extra_service_subnets", "create_cluster"
FIRST, AT_CREATION, LATER = "10.96.0.0/12", "10.112.0.0/24", "10.113.0.0/24"


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return make_cluster(own_lab("services"), version, "cp1:control_plane,w1:workers")


def subnets(cluster: Cluster) -> set[str]:
    return set(cluster.kubectl("cp1", "get servicecidrs -o jsonpath={..cidrs[*]}").split())


def use(cluster: Cluster, address: str) -> None:
    """Create the Service kube-system/names with this address."""
    spec = {"clusterIP": address, "selector": {"k8s-app": "kube-dns"}, "ports": [{"port": 9153}]}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "names"}, "spec": spec}
    cluster.kubectl("cp1", f"-n kube-system create -f - <<< '{json.dumps(service)}'")


def test_a_new_cluster_gets_them(cluster: Cluster) -> None:
    cluster.extra_vars[VARIABLE] = [AT_CREATION]
    succeeds(cluster, "--check", playbook=CREATE)
    succeeds(cluster, playbook=CREATE)
    assert subnets(cluster) == {FIRST, AT_CREATION}


def test_an_unset_variable_keeps_them(cluster: Cluster) -> None:
    cluster.extra_vars.pop(VARIABLE, None)
    again = succeeds(cluster, playbook=CREATE)
    assert (again.changed_tasks, f"{VARIABLE}: ['{AT_CREATION}']" in said(again)) == (set(), True)


def test_refusals(cluster: Cluster) -> None:
    more = run(cluster, playbook=CREATE, kubeops_extra_service_subnets=[AT_CREATION, LATER])
    problems = not_refused(more, "create_cluster", f"lacks {LATER}.*migrate_cluster")
    problems += not_refused(run(cluster, "--check", kubeops_pod_subnet="10.112.0.0/16"), "the pod subnet", VARIABLE)
    use(cluster, "10.112.0.7")
    cluster.sh("w1", "ip route add blackhole 10.113.0.128/25")
    try:
        replaced = run(cluster, kubeops_extra_service_subnets=[LATER])
    finally:
        cluster.sh("w1", "ip route del blackhole 10.113.0.128/25")
        cluster.kubectl("cp1", "-n kube-system delete service names")
    problems += not_refused(replaced, "a route", "10.113.0.128/25")
    problems += not_refused(replaced, "a subnet in use", "kube-system/names")
    assert not problems, "\n".join(problems)


def test_one_replaces_another_without_a_drain(cluster: Cluster) -> None:
    pods = "get pods -n kube-system -o jsonpath={..metadata.uid}"
    before = cluster.kubectl("cp1", pods)
    cluster.extra_vars[VARIABLE] = [LATER]
    assert not migration.killed_in(cluster, "Start test pods, with a Service in each new subnet")
    done = succeeds(cluster, "-v")
    assert (subnets(cluster), cluster.kubectl("cp1", pods)) == ({FIRST, LATER}, before)
    assert "Pods on cp1, w1 reach each other, a new Service" in said(done)
    assert "target: 10.113.0." in said(done)
    assert not migration.unsettled(cluster)
