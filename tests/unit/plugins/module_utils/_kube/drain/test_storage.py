# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains of nodes with operator-managed budgets and local volumes."""

from __future__ import annotations

import json
from dataclasses import replace
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import facts, model, predict, storage

NODES = yaml.safe_load("""
- metadata: {name: w1, labels: {kubernetes.io/hostname: host-1, zone: a, disks: "4"}}
- metadata: {name: w2, labels: {kubernetes.io/hostname: host-2, zone: a, disks: "1"}}
- metadata: {name: w3, labels: {kubernetes.io/hostname: host-3, zone: b}}
""")
READY = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
CLAIM = {"name": "data", "persistentVolumeClaim": {"claimName": "db-0-data"}}


def owned(kind: str) -> dict[str, Any]:
    return {"ownerReferences": [{"kind": kind, "name": "db", "controller": True}] if kind else []}


def pod(owner: str = "StatefulSet", volume: dict[str, Any] | None = None) -> dict[str, Any]:
    metadata = {"name": "db-0", "namespace": "shop", **owned(owner)}
    return {"metadata": metadata, "spec": {"nodeName": "w1", "volumes": [volume or CLAIM]}, "status": READY}


def budget(owner: str = "") -> dict[str, Any]:
    status = {"disruptionsAllowed": 0, "currentHealthy": 1, "desiredHealthy": 1, "expectedPods": 1}
    return {"metadata": {"name": "db", "namespace": "shop", **owned(owner)}, "spec": {"selector": {}}, "status": status}


@pytest.mark.parametrize(
    ("pod_owner", "budget_owner", "manager"),
    [
        pytest.param("InstanceManager", "", "InstanceManager/db", id="Longhorn"),
        pytest.param("Cluster", "Cluster", "Cluster/db", id="CloudNativePG"),
        pytest.param("ReplicaSet", "CephCluster", "CephCluster/db", id="Rook"),
        pytest.param("StatefulSet", "", "", id="no operator"),
        pytest.param("ReplicaSet", "Deployment", "", id="owned only for garbage collection"),
    ],
)
def test_only_budgets_without_an_operator_are_refused(pod_owner: str, budget_owner: str, manager: str) -> None:
    seen = facts.seen(json.loads(json.dumps(facts.summary(NODES, [pod(pod_owner)], [budget(budget_owner)]))))
    rules = [blocker.rule for blocker in predict.blockers(seen, [["w1"]], predict.Accepted())]
    assert rules == ([] if manager else [predict.DEADLOCK])
    assert (f"operator of {manager} manages" in predict.warnings(seen, ["w1"])[0]) == bool(manager)


def test_a_managed_budget_with_unhealthy_pods_still_has_to_recover() -> None:
    unhealthy = replace(model.budget(budget("Cluster")), expected=2)
    found = predict.blockers(predict.Seen((), (model.pod(pod()),), (unhealthy,)), [["w1"]], predict.Accepted())
    assert [blocker.as_entry()["passing"] for blocker in found] == [True]


def test_huge_pages_hold_no_data() -> None:
    media = ("", "Memory", "HugePages-2Mi")
    pods = [model.pod(pod(volume={"name": "v", "emptyDir": {"medium": medium}})) for medium in media]
    assert [bool(one.empty_dirs) for one in pods] == [True, True, False]


def affinity(key: str, operator: str, *values: str, kind: str = "matchExpressions") -> dict[str, Any]:
    term = {kind: [{"key": key, "operator": operator, "values": list(values)}]}
    return {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}


LOCAL = {"local": {"path": "/srv/db"}, **affinity("kubernetes.io/hostname", "In", "host-1")}


def observed(spec: dict[str, Any], pods: list[dict[str, Any]], phase: str = "Bound") -> predict.Seen:
    spec = {"claimRef": {"namespace": "shop", "name": "db-0-data"}, **spec}
    volume = {"metadata": {"name": "pv-db"}, "spec": spec, "status": {"phase": phase}}
    known = tuple(map(model.pod, pods))
    return predict.Seen((), known, (), tuple(storage.local_volumes([volume], NODES, known)))


@pytest.mark.parametrize(
    ("seen", "removed", "refused"),
    [
        pytest.param(observed(LOCAL, [pod()]), ["w1"], True, id="local"),
        pytest.param(observed(LOCAL, []), ["w1"], True, id="scaled to zero"),
        pytest.param(observed(LOCAL, [pod()]), ["w2"], False, id="on another node"),
        pytest.param(observed(LOCAL, [], "Released"), ["w1"], False, id="claim deleted"),
        pytest.param(observed({**LOCAL, "claimRef": None}, []), ["w1"], False, id="never bound"),
        pytest.param(observed(LOCAL, [pod(volume={"name": "data", "ephemeral": {}})]), ["w1"], False, id="ephemeral"),
        pytest.param(observed(affinity("zone", "In", "a"), [pod()]), ["w1"], False, id="zone with another node"),
        pytest.param(observed(affinity("zone", "In", "a"), [pod()]), ["w1", "w2"], True, id="the whole zone"),
        pytest.param(observed(affinity("zone", "In", "c"), []), ["w1"], False, id="already stranded"),
        pytest.param(observed(affinity("disks", "Gt", "2"), []), ["w1"], True, id="Gt"),
        pytest.param(observed(affinity("metadata.name", "In", "w1", kind="matchFields"), []), ["w1"], True, id="field"),
        pytest.param(observed({"hostPath": {"path": "/d"}}, [pod()]), ["w1"], True, id="hostPath"),
        pytest.param(observed({"nfs": {"path": "/d"}}, [pod()]), ["w1"], False, id="NFS"),
    ],
)
def test_which_removals_strand_a_volume(seen: predict.Seen, removed: list[str], refused: bool) -> None:
    assert [blocker.rule for blocker in predict.stranded(seen, removed)] == [predict.LOCAL_VOLUME] * refused


def test_a_drain_names_the_volume_and_does_not_promise_another_node() -> None:
    seen = observed(LOCAL, [pod()])
    assert predict.blockers(seen, [["w1"]], predict.Accepted()) == []
    assert predict.warnings(seen, ["w1"]) == [
        "pod shop/db-0 on w1 uses the local PersistentVolume pv-db (claim shop/db-0-data, path /srv/db): "
        "that data is not available on any other node"
    ]
