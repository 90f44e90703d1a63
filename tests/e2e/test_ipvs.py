# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual machine moves from IPVS to nftables, and back if that fails. Containers cannot load the IPVS modules."""

from __future__ import annotations

import pytest

from tests.lab.host import missing_packages

from . import pod_client, traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab
from .test_calico import DROP_MARKED, proxy, service, succeeds

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(bool(missing_packages(vms=True)), reason="needs QEMU: python3 -m tests.lab setup --vms"),
]
# Emulation is about ten times slower than the host.
VARIABLES = {
    "cluster_verify_timeout": 900,
    "cni_service_timeout": 120,
    "node_prep_modules_extra": ["ip_vs", "ip_vs_rr", "nf_conntrack"],
}


def uses_ipvs(cluster: Cluster) -> bool:
    return "kube-ipvs0" in cluster.sh("cp1", "ip link")


def test_from_ipvs_to_nftables(version: str, request: pytest.FixtureRequest) -> None:
    cluster = Cluster(own_lab("ipvs"), version, dict(VARIABLES))
    cluster.remove()
    request.addfinalizer(cluster.remove)
    cluster.lab("up", "--id", cluster.lab_id, "--nodes", "cp1:control_plane", "--vm", "cp1:swap")
    cluster.created(**proxy(cluster, "ipvs"))
    traffic.verify(cluster, ["cp1"])
    assert uses_ipvs(cluster)
    assert "IPVS mode is deprecated" in cluster.run(playbook="plan_upgrade").output

    cluster.sh("cp1", f"iptables -I {DROP_MARKED}")
    run = cluster.run(extra=proxy(cluster, "nftables", nftables={"masqueradeAll": True, "masqueradeBit": 3}))
    assert "The node is back in ipvs mode" in run.refusals, run.tail()
    assert uses_ipvs(cluster) and "kube-proxy" not in cluster.sh("cp1", "nft list chains")
    cluster.sh("cp1", f"iptables -D {DROP_MARKED}")

    with pod_client.requests(cluster, "cp1", service(cluster), "IPVS to nftables, pod to Service") as counted:
        succeeds(cluster, **proxy(cluster, "nftables"))
    assert not uses_ipvs(cluster) and "KUBE-SERVICES" not in cluster.sh("cp1", "iptables-save")
    assert counted.requests > 100 and len(counted.failures) < counted.requests / 20
    traffic.verify(cluster, ["cp1"])
