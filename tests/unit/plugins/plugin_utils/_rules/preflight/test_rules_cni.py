# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes with gVisor or Kata, and a running Cilium that gives their pods no Services."""

from __future__ import annotations

from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.live_settings_probe import at_pod_sockets
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules_cni
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds

GROUPS = {"control_plane": ["cp1"], "workers": ["w1", "w2"], "load_balancers": ["lb1"]}
JOINED = {"facts": {"w1": {"kubernetes": {"state": "complete"}}}}
CREATE, ELSEWHERE = "run create_cluster without --limit", "first set it to true in the running Cilium"
UNMANAGED = {"cilium_from_chart": False, "left_out": ()}


def own(value: Any) -> dict[str, Any]:
    return {"kubeops_cilium": {"values": {"socketLB": {"hostNamespaceOnly": value}}}}


@pytest.mark.parametrize(
    ("config", "expected"),
    [
        ({}, False),
        ({"kube-proxy-replacement": "false", "bpf-lb-sock": "false"}, False),
        ({"kube-proxy-replacement": "true", "bpf-lb-sock": "false"}, True),
        ({"kube-proxy-replacement": "strict"}, True),
        ({"kube-proxy-replacement": "false", "bpf-lb-sock": "true"}, True),
        ({"kube-proxy-replacement": "true", "bpf-lb-sock-hostns-only": "false"}, True),
        ({"kube-proxy-replacement": "true", "bpf-lb-sock-hostns-only": "true"}, False),
    ],
)
def test_whether_cilium_needs_the_sockets_of_pods(config: dict[str, str], expected: bool) -> None:
    assert at_pod_sockets(config) is expected


@pytest.mark.parametrize(
    ("variables", "run", "expected"),
    [
        pytest.param({}, {}, ("error", CREATE), id="add_nodes"),
        pytest.param({"kubeops_node_runtimes": ["crun", {"name": "kata"}]}, {}, ("error", CREATE), id="kata"),
        pytest.param({}, JOINED, ("error", CREATE), id="a resumed join, or a new runtime with --limit"),
        pytest.param({}, {"left_out": ("w2",)}, ("error", CREATE), id="a rollout that would stay unfinished"),
        pytest.param(own(True), {}, ("error", CREATE), id="the value is only in the inventory"),
        pytest.param(own(False), {}, None, id="the user has turned it off"),
        pytest.param({}, {"left_out": ()}, None, id="create_cluster"),
        pytest.param({}, {"left_out": ("lb1",), "unreachable": ("w2",)}, None, id="create_cluster with a dead worker"),
        pytest.param({}, {"cilium_at_pod_sockets": False}, None, id="Cilium is ready for it"),
        pytest.param({}, {"facts": {"w2": {}}}, None, id="another node joins"),
        pytest.param({}, {**JOINED, "migrating": True}, None, id="a migration"),
        pytest.param({"kubeops_node_runtimes": ["crun"]}, {}, None, id="no sandbox"),
        pytest.param({"kubeops_node_runtimes": "runsc"}, {}, None, id="invalid"),
        pytest.param({}, {**JOINED, "sandbox_nodes": ["w1"]}, ("warning", CREATE), id="it had the sandbox before"),
        pytest.param({}, {"replacing": True}, ("warning", CREATE), id="a removed control plane node returns"),
        pytest.param({}, UNMANAGED, ("error", ELSEWHERE), id="unmanaged"),
        pytest.param({}, {**UNMANAGED, **JOINED}, ("warning", ELSEWHERE), id="unmanaged, and joined"),
    ],
)
def test_sandboxes(variables: dict[str, Any], run: dict[str, Any], expected: tuple[str, str] | None) -> None:
    inventory = Inventory(GROUPS, {"w1": {"kubeops_node_runtimes": ["runsc"], **variables}})
    adding = {"facts": {"w1": {}}, "left_out": ("cp1", "w2", "lb1"), "cilium_at_pod_sockets": True}
    seen = Observed(inventory, Surroundings(date(2026, 9, 1)), **{"cilium_from_chart": True, **adding, **run})
    found = [
        (finding.level, finding.fix.partition(".")[0]) for finding in rules_cni.cilium_sandboxes(seen, Thresholds())
    ]
    assert found == ([expected] if expected else [])
    assert rules_cni.cilium_sandboxes in rules_cni.RULES
