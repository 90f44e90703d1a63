# SPDX-License-Identifier: GPL-3.0-or-later
"""Dual-stack and IPv6-only clusters with flannel, on nodes whose address flannel would not choose by itself."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from ipaddress import ip_address

import pytest

from . import traffic
from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, own_lab, pod_network

NODES = ("cp1", "w1")
pytestmark = [FULL_ONLY, pytest.mark.skipif(pod_network() != "flannel", reason="the bundle has no images of flannel")]


def tunnel_addresses(cluster: Cluster) -> dict[str, str]:
    """The address of its first IP family that flannel has published for each node."""
    key = "flannel.alpha.coreos.com/public-ip" + ("v6" if ":" in cluster.address("cp1") else "")
    nodes = json.loads(cluster.kubectl("cp1", "get nodes -o json"))["items"]
    return {node["metadata"]["name"]: node["metadata"]["annotations"].get(key) for node in nodes}


def decoy(cluster: Cluster) -> str:
    return str(ip_address(cluster.address("w1")) + 50)


@pytest.fixture(scope="module", params=["ipv6", "dual"])
def family(version: str, request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """w1 looks like a DHCP client that holds a virtual address: only the other address is permanent."""
    cluster = Cluster(own_lab(request.param), version, {"kubeops_cni": "flannel"})
    cluster.remove()
    cluster.lab("up", "--id", cluster.lab_id, "--nodes", "cp1:control_plane,w1:workers", "--ip-family", request.param)
    try:
        __, interface, __, own = cluster.sh("w1", f"ip -oneline address show to {cluster.address('w1')}").split()[:4]
        cluster.sh("w1", f"ip address change {own} dev {interface} valid_lft 86400 preferred_lft 86400")
        cluster.sh("w1", f"ip address add {decoy(cluster)} dev {interface}")
        yield cluster.created()
    finally:
        if not KEEP:
            cluster.remove()


def test_flannel_uses_the_node_ip(family: Cluster) -> None:
    family.assert_healthy(NODES)
    assert tunnel_addresses(family) == {node: family.address(node) for node in NODES}


def test_pods_services_and_dns_in_every_family(family: Cluster) -> None:
    traffic.verify(family, NODES, len(family.inventory_vars()["kubeops_pod_subnet"].split(",")))


def test_a_second_family_is_refused(family: Cluster) -> None:
    subnets = {name: family.inventory_vars()[name] for name in ("kubeops_pod_subnet", "kubeops_service_subnet")}
    if "," in subnets["kubeops_pod_subnet"]:
        pytest.skip("the cluster has both families")
    added = {name: f"{value},{more}" for (name, value), more in zip(subnets.items(), ("10.244.0.0/16", "10.96.0.0/12"))}
    run = family.run(extra=added)
    assert (run.rc != 0, run.changed_hosts) == (True, {}), run.tail()
    assert re.search(r"ERROR +network\.added_family", run.output), run.tail()


def test_a_live_cluster_gets_the_node_ip_as_a_planned_change(family: Cluster) -> None:
    """Starts from the DaemonSet that release 1.0 applied."""
    live = json.loads(family.kubectl("cp1", "-n kube-flannel get daemonset kube-flannel-ds -o json"))
    container = live["spec"]["template"]["spec"]["containers"][0]
    container["args"] = [flag for flag in container["args"] if "KUBEOPS_NODE_IP" not in flag]
    container["env"] = [entry for entry in container["env"] if entry["name"] != "KUBEOPS_NODE_IP"]
    metadata = {key: live["metadata"][key] for key in ("name", "namespace", "labels")}
    old = json.dumps({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": metadata, "spec": live["spec"]})
    family.kubectl("cp1", f"apply --server-side --field-manager=kubeops -f - <<'EOF'\n{old}\nEOF")
    rollout = "-n kube-flannel rollout status daemonset kube-flannel-ds --timeout=300s"
    family.kubectl("cp1", rollout)
    assert tunnel_addresses(family)["w1"] == decoy(family)

    planned = family.run("--check")
    assert planned.rc == 0 and "kube-flannel-ds" in planned.output.rpartition("\nPLAN ")[2], planned.tail()
    family.created()
    family.kubectl("cp1", rollout)
    assert tunnel_addresses(family) == {node: family.address(node) for node in NODES}
    again = family.run()
    assert (again.rc, again.changed_tasks) == (0, set()), again.tail()
