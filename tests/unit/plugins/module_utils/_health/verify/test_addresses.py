# SPDX-License-Identifier: GPL-3.0-or-later
"""Unreachable pods outside their pod CIDR, and pod networks with their own IPAM."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import addresses, recreate
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify.model import Condition, SeenNode

BEFORE, MADE, AFTER = "2026-12-22T10:00:00Z", "2026-12-22T11:00:00Z", "2026-12-22T11:00:01Z"
NODE = SeenNode(Condition(True), ranges=("10.244.5.0/24", "fd00:5::/64"), made_at=MADE)


def pod(name: str, address: str, made_at: str = BEFORE, **changes: Any) -> dict[str, Any]:
    """As the API lists it."""
    metadata = {"namespace": "default", "name": name, "uid": name, "creationTimestamp": made_at}
    owners = [{"controller": True}] if changes.get("controlled", True) else []
    spec = {"hostNetwork": changes.get("host", False), "volumes": changes.get("volumes", [])}
    return {
        "metadata": {**metadata, "ownerReferences": owners, **changes.get("metadata", {})},
        "spec": spec,
        "status": {"phase": changes.get("phase", "Running"), "podIP": address},
    }


OLD, NEW = pod("old", "10.244.2.7"), pod("new", "10.244.5.3", AFTER)
BARE = pod("bare", "10.244.2.8", controlled=False)
AGENT = pod("flannel", "192.0.2.21", host=True, volumes=[{"hostPath": {"path": "/etc/cni/net.d"}}])
PROXY = pod("kube-proxy", "192.0.2.21", host=True)
# Of a network with rules of its own: a new pod has an address from outside as well.
FOREIGN = pod("foreign", "172.16.0.9", AFTER)
CALICO = pod("calico-node-x7k2p", "192.0.2.21", host=True, volumes=[{"hostPath": {"path": "/etc/cni/net.d"}}])
MIGRATED = pod("migrated", "10.244.121.65", metadata={"annotations": {addresses.CALICO_ADDRESS: "10.244.121.65/32"}})


@pytest.mark.parametrize(
    ("address", "outside"),
    [
        ("10.244.5.3", False),
        ("10.244.2.7", True),
        ("fd00:5::7", False),
        ("fd00:2::7", True),
        ("", False),
        ("<none>", False),
    ],
)
def test_is_outside(address: str, outside: bool) -> None:
    assert addresses.is_outside(address, NODE.ranges) is outside
    assert not addresses.is_outside(address, ())


@pytest.mark.parametrize(
    ("pods", "node_ranges", "steps"),
    [
        pytest.param([NEW, PROXY], None, [], id="all is well"),
        pytest.param([MIGRATED, CALICO], None, [], id="restarted in Calico by a migration"),
        pytest.param([MIGRATED], None, [("delete", "migrated")], id="Canal uses the pod CIDR"),
        pytest.param([OLD, NEW], None, [("delete", "old")], id="a pod of the Node that was deleted"),
        pytest.param([BARE], True, [("sandbox", "bare")], id="nobody would make it anew"),
        pytest.param([OLD, PROXY, AGENT], True, [("renew", "flannel"), ("delete", "old")], id="the network first"),
        pytest.param([NEW, AGENT], True, [], id="nobody is out of reach"),
        pytest.param([OLD, FOREIGN], None, [], id="a network with rules of its own"),
        pytest.param([FOREIGN], True, [("delete", "foreign")], id="made before the network had the new range"),
        pytest.param([pod("gone", "10.244.2.9", metadata={"deletionTimestamp": AFTER})], True, [], id="it is ending"),
        pytest.param([pod("done", "10.244.2.9", phase="Succeeded")], True, [], id="it has ended"),
        pytest.param(
            [pod("file", "10.244.2.9", metadata={"annotations": {addresses.MIRROR: "x"}})], True, [], id="static"
        ),
    ],
)
def test_plan(pods: list[dict[str, Any]], node_ranges: bool | None, steps: list[tuple[str, str]]) -> None:
    planned = recreate.plan(addresses.pods_from_api({"items": pods}), NODE, node_ranges)
    assert [(step.action, step.data["pod"].name) for step in planned.steps] == steps


def test_suspects_of_a_table() -> None:
    columns = [{"name": name} for name in ("Name", "IP", "Node")]
    cells = [["a", "10.244.5.3", "w1"], ["b", "10.244.2.7", "w2"], ["c", "<none>", "w1"], ["d", "10.0.0.1", "gone"]]
    table = {"columnDefinitions": columns, "rows": [{"cells": row} for row in cells]}
    assert addresses.suspects(table, {"w1": NODE, "w2": NODE}) == ["w2"]
    assert addresses.suspects({}, {"w1": NODE}) == []


@pytest.mark.parametrize(
    ("pods", "node_ranges", "steps"),
    [([AGENT], True, ["renew", "release"]), ([OLD], True, ["release", "delete"]), ([AGENT], None, [])],
)
def test_the_bridge_loses_the_address_of_an_earlier_pod_cidr(pods: list, node_ranges: bool, steps: list) -> None:
    planned = recreate.plan(
        addresses.pods_from_api({"items": pods}), NODE, node_ranges, ["10.244.2.1/24", "fd00:5::1/64"]
    )
    assert [step.action for step in planned.steps] == steps
