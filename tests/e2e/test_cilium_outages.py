# SPDX-License-Identifier: GPL-3.0-or-later
"""diagnose_cluster finds nothing in a healthy cluster with Cilium, and its commands end those in cilium_outages.py."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from . import cilium, repairs
from .cilium_outages import COREDNS, DNS_PORTS, OUTAGES, application, policy, remove_policies
from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab

pytestmark = FULL_ONLY


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    variables = cilium.variables(kube_proxy=False)
    made = make_cluster(own_lab("cilium-outages"), version, "cp1:control_plane,w1:workers,w2:workers")
    made.extra_vars.update(variables)
    return made if made.sh("w2", "ls /etc/kubernetes/kubelet.conf", check=False) else made.created()


def require_no_finding(cluster: Cluster, log: Path) -> None:
    run = cluster.run(playbook="diagnose_cluster", log=log)
    print(f"{run.seconds:4.0f} s  diagnose_cluster")
    assert run.rc == 0 and "Nothing wrong was found" in run.output and "new pods on 3 nodes" in run.output, run.tail()


def test_a_healthy_cluster_has_no_finding(cluster: Cluster, tmp_path: Path) -> None:
    repairs.require_healthy(cluster)
    require_no_finding(cluster, tmp_path / "diagnosis.log")


def test_default_deny_with_the_usual_exceptions_is_no_finding(cluster: Cluster, tmp_path: Path) -> None:
    application(cluster)
    policy(
        cluster,
        "dns",
        {"endpointSelector": {}, "ingress": [{}], "egress": [{"toEndpoints": [COREDNS], "toPorts": DNS_PORTS}]},
    )
    ingress, egress = [{"fromEndpoints": [{}], "toPorts": DNS_PORTS}], [{"toEntities": ["kube-apiserver"]}]
    policy(cluster, "coredns", {"endpointSelector": COREDNS, "ingress": ingress, "egress": egress})
    try:
        require_no_finding(cluster, tmp_path / "diagnosis.log")
    finally:
        remove_policies(cluster)


@pytest.mark.parametrize("name", OUTAGES)
def test_the_printed_commands_end_the_outage(cluster: Cluster, name: str, tmp_path: Path) -> None:
    repairs.end(cluster, OUTAGES[name], tmp_path)
