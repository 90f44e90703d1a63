# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual machine moves from IPVS to nftables, and back if that fails. Containers cannot load the IPVS modules.

The control plane is a container, because an emulated one needs more than a core even when it is idle.
The tests run in this order. The bundle's kube-proxy image needs ipset, which the upstream image has.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator

import pytest

from tests.lab.host import missing_packages

from . import pod_client, traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, own_lab
from .test_calico import get, marked_packets_dropped, proxy, service, stored_mode, succeeds

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(bool(missing_packages(vms=True)), reason="needs QEMU: python3 -m tests.lab setup --vms"),
]
NODES = ("cp1", "v1")
# Emulation is about ten times slower than the host.
VARIABLES = {"cluster_verify_timeout": 900, "cni_service_timeout": 300}
MODULES = {"all": {"hosts": {"v1": {"node_prep_modules_extra": ["ip_vs", "ip_vs_rr", "nf_conntrack"]}}}}


@pytest.fixture(scope="module")
def lab(version: str) -> Iterator[Cluster]:
    made = Cluster(own_lab("ipvs"), version, dict(VARIABLES))
    if not KEEP:
        made.remove()
    try:
        made.up("cp1:control_plane")
        if not made.sh("cp1", "ls /etc/kubernetes/admin.conf", check=False):
            store_ipvs(made.created())
        yield made
    finally:
        if not KEEP:
            made.remove()


@pytest.fixture(scope="module")
def vm(lab: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    lab.lab("up", "--id", lab.lab_id, "--nodes", "v1:workers", "--vm", "v1")
    inventory = tmp_path_factory.mktemp("ipvs") / "modules.json"
    inventory.write_text(json.dumps(MODULES))
    lab.extra_inventories.append(inventory)
    return lab


def store_ipvs(cluster: Cluster) -> None:
    """kube-proxy reads its configuration only when it starts, so the container's keeps running in iptables mode."""
    configuration = get(cluster, "configmap kube-proxy")["data"]["config.conf"].replace('\nmode: ""', "\nmode: ipvs")
    patch = shlex.quote(json.dumps({"data": {"config.conf": configuration}}))
    cluster.kubectl("cp1", f"--namespace kube-system patch configmap kube-proxy --field-manager=kubeadm -p {patch}")
    assert stored_mode(cluster) == "ipvs"


def virtual_servers(cluster: Cluster) -> int:
    return cluster.sh("v1", "cat /proc/net/ip_vs").count("\nTCP ")


def uses_ipvs(cluster: Cluster) -> bool:
    return "kube-ipvs0" in cluster.sh("v1", "ip link") and virtual_servers(cluster) > 0


def require_ipvs(cluster: Cluster) -> None:
    if stored_mode(cluster) != "ipvs":
        pytest.skip("this kept lab has already moved to nftables")


def test_the_upgrade_plan_warns(lab: Cluster) -> None:
    require_ipvs(lab)
    run = lab.run(playbook="plan_upgrade", extra=proxy(lab, "ipvs"))
    assert "IPVS mode is deprecated" in " ".join(run.output.split()), run.tail()


def test_services_work_with_ipvs(vm: Cluster) -> None:
    require_ipvs(vm)
    succeeds(vm, **proxy(vm, "ipvs"))
    traffic.verify(vm, NODES)
    assert uses_ipvs(vm)


def test_a_node_whose_services_fail_returns_to_ipvs(vm: Cluster) -> None:
    require_ipvs(vm)
    with marked_packets_dropped(vm, "v1") as marking:
        run = vm.run(extra=marking)
    assert "on node v1. The node is back in ipvs mode" in run.refusals, run.tail()
    assert "cannot connect to Services" in run.refusals
    assert uses_ipvs(vm) and "kube-proxy" not in vm.sh("v1", "nft list chains")


def test_from_ipvs_to_nftables(vm: Cluster) -> None:
    with pod_client.requests(vm, "v1", service(vm), "IPVS to nftables, pod to Service") as counted:
        succeeds(vm, **proxy(vm, "nftables"))
    assert stored_mode(vm) == "nftables" and not virtual_servers(vm)
    left = vm.sh("v1", "ip link; iptables-save")
    assert "kube-ipvs0" not in left and "KUBE-SERVICES" not in left
    traffic.verify(vm, NODES)
    # Services are down from the removal of the old rules until the first sync, which is slow in an emulator.
    assert counted.requests > 100 and len(counted.failures) < counted.requests / 5
