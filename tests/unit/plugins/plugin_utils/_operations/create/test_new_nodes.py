# SPDX-License-Identifier: GPL-3.0-or-later
"""The startup taint, from the join to its removal, and the steps that a new cluster skips."""

from __future__ import annotations

from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import judge, model
from ansible_collections.kubeops.cluster.plugins.module_utils._health.windows import network as windows
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import metadata, startup_taint
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import act
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import cluster, new_nodes, worker
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.role_variables import host

LIVE: dict[str, Any] = {"__preflight_live": {"in_service": True}}
NOW = datetime(2026, 9, 1, tzinfo=timezone.utc)
OTHER = {"key": "gpu", "effect": "NoSchedule"}


def node(*taints: dict[str, str], system: str = "linux", ready: bool = True) -> dict[str, Any]:
    condition = {"status": "False", "reason": "KubeletNotReady", "message": "container runtime network not ready"}
    return {
        "metadata": {
            "name": "w1", "resourceVersion": "1", "creationTimestamp": "2026-01-01T00:00:00Z",
            "annotations": {model.VERIFIED_NETWORK: "none"},
        },
        "spec": {"taints": list(taints)},
        "status": {
            "conditions": [{"type": "Ready", **({"status": "True"} if ready else condition)}],
            "nodeInfo": {"operatingSystem": system},
        },
    }  # fmt: skip


@pytest.mark.parametrize(
    ("given", "by_flag", "by_api"),
    [
        ({}, True, True),
        ({"verified_later": False}, False, False),
        ({"__preflight_live": {}}, False, False),
        ({"cluster_verify_depth": "quick"}, False, False),
        ({"worker_kubelet_extra_args": {"register-with-taints": "a:NoSchedule"}}, False, True),
        ({"kubeops_kubelet_config": {"registerWithTaints": [OTHER]}}, False, True),
        ({"kubeops_kubeadm_extra": {"JoinConfiguration": {"nodeRegistration": {"taints": [OTHER]}}}}, False, True),
    ],
)
def test_which_nodes_are_tainted(given: dict[str, Any], by_flag: bool, by_api: bool) -> None:
    hostvars = {
        name: {"ansible_facts": {"kubeops_node": observed.stamped({"kubernetes": {"state": state}})}}
        for name, state in (("cp1", "complete"), ("cp2", "complete"), ("w1", "absent"))
    }
    here = host("worker", "w1", hostvars=hostvars, **LIVE | given)
    later = given.get("verified_later", True)
    flags = worker.join(here, verified_later=later)["node"]["kubelet_extra_args"]
    assert (startup_taint.FLAG_VALUE in flags.values()) == by_flag
    assert startup_taint.FLAG_VALUE not in str(worker.settings(here)["node"])
    nodes = (cluster.metadata(here, verified_later=later) or {})["nodes"]
    tainted = [name for name, wanted in nodes.items() if wanted.get("unverified")]
    assert tainted == ["w1"] * by_api


@pytest.mark.parametrize(
    ("flags", "left"),
    [
        ("--node-ip=192.0.2.21 --register-with-taints=kubeops.io/unverified:NoSchedule", "--node-ip=192.0.2.21"),
        ("--register-with-taints=kubeops.io/unverified:NoSchedule --v=2", "--v=2"),
        ("--register-with-taints=gpu:NoSchedule", "--register-with-taints=gpu:NoSchedule"),
    ],
)
def test_the_flag_is_for_one_registration(
    flags: str, left: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = tmp_path / "kubeadm-flags.env"
    file.write_text(f'KUBELET_KUBEADM_ARGS="{flags}"\n')
    monkeypatch.setattr(paths, "KUBELET_FLAGS", str(file))
    act.remove_startup_flag()
    assert file.read_text() == f'KUBELET_KUBEADM_ARGS="{left}"\n'


def test_labels_and_taints_of_a_later_run_keep_it() -> None:
    change = metadata.patch(node(), {}, [OTHER], [startup_taint.TAINT])
    assert change["spec"]["taints"] == [OTHER, startup_taint.TAINT]
    tainted = {"metadata": change["metadata"], "spec": change["spec"]}
    assert metadata.patch(tainted, {}, [OTHER], [startup_taint.TAINT]) == {}
    assert metadata.patch(tainted, {}, [])["spec"]["taints"] == [startup_taint.TAINT]


def test_a_rerun_finds_a_tainted_node_at_any_age() -> None:
    linux, other = ({"w1": model.node_from_api(node(startup_taint.TAINT, system=one))} for one in ("linux", "windows"))
    assert model.unfinished(linux, NOW) == windows.unfinished(other, NOW) == ["w1"]
    assert judge.unverified(model.Expected((model.Node("w1", ""),)), model.Observed(linux), "none") == ["w1"]


@pytest.mark.parametrize("tainted", [True, False])
def test_a_tainted_node_must_get_an_unmanaged_pod_network(tainted: bool) -> None:
    expected = model.Expected((model.Node("w1", ""),), stacked_etcd=False, dns=False, pod_network=False)
    seen = model.Observed({"w1": model.node_from_api(node(*[startup_taint.TAINT] * tainted, ready=False))})
    assert judge.awaits_network(expected, seen) != tainted
    assert [one.rule for one in judge.errors(judge.judge(expected, seen))] == ["node_not_ready"] * tainted


def test_removal_keeps_a_taint_that_was_added_meanwhile() -> None:
    class Api:
        current = node(startup_taint.TAINT, OTHER)
        current["metadata"]["resourceVersion"] = "2"

        def get(self, _path: str) -> dict[str, Any]:
            return self.current

        def patch(self, _path: str, change: dict[str, Any], _kind: str) -> None:
            if change["metadata"]["resourceVersion"] != "2":
                raise KubeopsError("conflict", details={"status": 409})
            self.current["spec"] = change["spec"]

    api: Any = Api()
    assert startup_taint.remove(api, node(startup_taint.TAINT))
    assert api.current["spec"]["taints"] == [OTHER]
    assert not startup_taint.remove(api, api.current)


@pytest.mark.parametrize(
    ("state", "given", "new", "labelled"),
    [
        ("absent", {}, True, False),
        ("absent", {"kubeops_node_labels": {"rack": "a"}}, True, True),
        ("absent", {"kubeops_node_taints": []}, True, True),
        ("partial", {}, False, True),
        ("complete", {}, False, True),
        pytest.param("absent", {"ansible_facts": {}}, False, True, id="not observed"),
        pytest.param(
            "absent", {"ansible_facts": {"kubeops_node": {"kubernetes": {"state": "absent"}}}}, False, True, id="cached"
        ),
    ],
)
def test_only_a_new_cluster_skips_steps(state: str, given: dict[str, Any], new: bool, labelled: bool) -> None:
    hostvars: dict[str, Any] = {
        name: {"ansible_facts": {"kubeops_node": observed.stamped({"kubernetes": {"state": seen}})}}
        for name, seen in (("cp1", "absent"), ("cp2", state), ("w1", "absent"))
    }
    hostvars["cp2"].update(given, group_names=["control_plane"])
    here = host("cni", hostvars=hostvars, kubeops_cni="flannel")
    assert new_nodes.cluster_is_new(here) == new
    assert (cluster.metadata(here) is not None) == labelled
    assert cluster.unreachable_pods(here) == (None if new else {"node_ranges": True})
