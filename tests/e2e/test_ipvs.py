# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual machine moves from IPVS to nftables, and back if that fails. Containers cannot load the IPVS modules.

The tests run in this order. The bundle's kube-proxy image needs ipset, which the upstream image has.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from tests.lab.host import missing_packages

from . import pod_client, traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, own_lab
from .test_calico import marked_packets_dropped, proxy, service, stored_mode, succeeds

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


@pytest.fixture(scope="module")
def vm(version: str) -> Iterator[Cluster]:
    made = Cluster(own_lab("ipvs"), version, dict(VARIABLES))
    if not KEEP:
        made.remove()
    try:
        made.lab("up", "--id", made.lab_id, "--nodes", "cp1:control_plane", "--vm", "cp1")
        yield made
    finally:
        if not KEEP:
            made.remove()


def uses_ipvs(cluster: Cluster) -> bool:
    return "kube-ipvs0" in cluster.sh("cp1", "ip link")


def test_services_work_with_ipvs_and_the_upgrade_plan_warns(vm: Cluster) -> None:
    succeeds(vm, **proxy(vm, "ipvs"))
    traffic.verify(vm, ["cp1"])
    assert uses_ipvs(vm)
    run = vm.run(playbook="plan_upgrade")
    assert "IPVS mode is deprecated" in " ".join(run.output.split()), run.tail()


def test_a_node_whose_services_fail_returns_to_ipvs(vm: Cluster) -> None:
    if stored_mode(vm) != "ipvs":
        pytest.skip("this kept lab has already moved to nftables")
    with marked_packets_dropped(vm, "cp1") as marking:
        run = vm.run(extra=marking)
    assert "The node is back in ipvs mode" in run.refusals, run.tail()
    assert "cannot connect to Services" in run.refusals
    assert uses_ipvs(vm) and "kube-proxy" not in vm.sh("cp1", "nft list chains")


def test_from_ipvs_to_nftables(vm: Cluster) -> None:
    with pod_client.requests(vm, "cp1", service(vm), "IPVS to nftables, pod to Service") as counted:
        succeeds(vm, **proxy(vm, "nftables"))
    assert not uses_ipvs(vm) and "KUBE-SERVICES" not in vm.sh("cp1", "iptables-save")
    traffic.verify(vm, ["cp1"])
    # Services are down from the removal of the old rules until the first sync, which is slow in an emulator.
    assert counted.requests > 100 and len(counted.failures) < counted.requests / 5
