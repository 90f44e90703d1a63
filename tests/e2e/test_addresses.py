# SPDX-License-Identifier: GPL-3.0-or-later
"""The API moves to a virtual address, and nodes get new addresses, while clients keep working."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping

import pytest
import yaml

from .cluster import FULL_ONLY, Cluster, PlaybookRun, Probe
from .conftest import KEEP, own_lab
from .replicas import deployment

pytestmark = FULL_ONLY

PORT = 8443
NODES = ("cp1", "cp2", "cp3", "w1", "w2")


def neighbour(address: str, number: int) -> str:
    """Another address in the lab's network."""
    return f"{address.rpartition('.')[0]}.{number}"


def second_address(cluster: Cluster, node: str, number: int) -> str:
    """Give the node's interface an address besides its own, and return it."""
    own = cluster.address(node)
    new = neighbour(own, number)
    shown = cluster.sh(node, f"ip -o -4 address show to {own}").split()
    cluster.sh(node, f"ip address add {new}/{shown[3].partition('/')[2]} dev {shown[1]}")
    return new


def set_addresses(cluster: Cluster, addresses: Mapping[str, str]) -> None:
    """Write them into the inventory."""
    data = cluster.inventory_data()
    for node, address in addresses.items():
        data["all"]["hosts"][node]["kubeops_node_ip"] = address
    cluster.inventory.write_text(yaml.safe_dump(data))


def served(cluster: Cluster, node: str) -> str:
    return cluster.sh(node, "sed -n 's/^ *server: //p' /etc/kubernetes/kubelet.conf").strip()


def test_the_api_moves_from_a_control_plane_to_a_virtual_address(
    make_cluster: Callable[[str, str, str], Cluster], version: str
) -> None:
    one = make_cluster(own_lab("endpoint"), version, "cp1:control_plane,w1:workers").created()
    one.kubectl("cp1", f"apply -f - <<'E'\n{deployment('web')}\nE")
    one.kubectl("cp1", "rollout status deployment web --timeout=120s")
    workload = one.containers("w1", "web")
    assert workload
    own = one.address("cp1")
    vip = neighbour(own, 200)
    one.extra_vars |= {"kubeops_vip": vip, "kubeops_endpoint": f"{vip}:{PORT}"}

    refused = one.run()
    assert refused.rc != 0
    assert "move_endpoint" in refused.output, refused.tail()
    forgotten = one.run(playbook="move_endpoint")
    assert "kubeops_old_endpoints" in forgotten.refusals, forgotten.tail()
    assert not refused.changed_hosts
    assert not forgotten.changed_hosts

    one.extra_vars["kubeops_old_endpoints"] = [f"{own}:6443"]
    with Probe(own, 6443, of=one).running() as old:
        assert one.run_killed_in("Update the kubeconfigs and the kubelet", 1.0, "move_endpoint") is None
        with Probe(vip, PORT, of=one).running() as new:
            run = one.run(playbook="move_endpoint")
    print(f"old: {len(old.failures)} of {old.requests} failed; new: {len(new.failures)} of {new.requests} failed")
    assert run.rc == 0, run.tail()
    assert not old.failures
    assert not new.failures
    assert served(one, "w1") == f"https://{vip}:{PORT}"
    assert_quiet(one)

    del one.extra_vars["kubeops_old_endpoints"]
    with Probe(vip, PORT, of=one).running() as new:
        dropped = one.run(playbook="move_endpoint")
    assert dropped.rc == 0, dropped.tail()
    assert not new.failures
    assert_quiet(one)
    assert one.containers("w1", "web") == workload

    only_control_plane_changes_its_address(one, vip)
    if not KEEP:
        one.remove()


def only_control_plane_changes_its_address(one: Cluster, vip: str) -> None:
    """It is away for as long as its etcd and its API server restart."""
    set_addresses(one, {"cp1": second_address(one, "cp1", 61)})
    with Probe(vip, PORT, of=one).running() as probe:
        assert one.run_killed_in("Change the address of the kubelet", 8.0, "change_address", {"node": "cp1"}) is None
        run = one.run(playbook="change_address", extra={"node": "cp1"})
    print(f"only control plane: away for {probe.longest_outage:.0f} s")
    assert run.rc == 0, run.tail()
    one.assert_healthy(["cp1", "w1"])
    assert_quiet(one)


def assert_quiet(cluster: Cluster) -> None:
    """Neither playbook finds anything else to do."""
    runs: list[PlaybookRun] = [cluster.run(playbook=name) for name in ("move_endpoint", "create_cluster")]
    assert [(run.rc, run.changed_hosts) for run in runs] == [(0, {}), (0, {})], [run.changed_tasks for run in runs]


@pytest.fixture
def addresses(cluster: Cluster) -> Iterator[dict[str, str]]:
    """New addresses of a control plane and a worker, until the test has ended."""
    new = {"cp2": second_address(cluster, "cp2", 62), "w1": second_address(cluster, "w1", 63)}
    set_addresses(cluster, new)
    yield new
    set_addresses(cluster, {node: cluster.address(node) for node in new})
    back = cluster.run(playbook="change_address", extra={"node": "cp2,w1"})
    assert back.rc == 0, back.tail()


def test_a_control_plane_and_a_worker_change_their_addresses(cluster: Cluster, addresses: dict[str, str]) -> None:
    refused = cluster.run()
    assert "change_address" in refused.refusals, refused.tail()

    host, port = str(cluster.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    with Probe(host, int(port), of=cluster).running() as probe:
        run = cluster.run(playbook="change_address", extra={"node": "cp2,w1"})
    print(f"{len(probe.failures)} of {probe.requests} requests failed, longest outage {probe.longest_outage:.2f} s")
    assert run.rc == 0, run.tail()
    assert probe.failed_in_a_row < 2, probe.failures
    cluster.assert_healthy(NODES)
    for node, address in addresses.items():
        wide = cluster.kubectl("cp1", f"get node {node} -o jsonpath='{{.status.addresses[0].address}}'")
        assert wide == address
    members = cluster.sh("cp1", "cat /etc/haproxy/haproxy.cfg")
    assert f"server cp2 {addresses['cp2']}:6443" in members
    again = cluster.run(playbook="change_address", extra={"node": "cp2,w1"})
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
