# SPDX-License-Identifier: GPL-3.0-or-later
"""How the pod network's objects differ from its manifest, and when that is a cause."""

from __future__ import annotations

from datetime import datetime, timezone

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply import differences
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.objects import key
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import network_objects, rank
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Cause, Evidence, Node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import Fix

from tests import diagnosis_cases

NOW = datetime(2026, 1, 1, 0, 1, tzinfo=timezone.utc)
WEEK = 7 * 24 * 3600
EDITED = {
    "object": "ConfigMap kube-flannel/kube-flannel-cfg", "missing": False, "fields": ["data.net-conf.json"],
    "managers": ["kubectl-edit"], "pending": False, "age": 60, "argo_cd": False,
}  # fmt: skip
CRASHING = {"app": "flannel", "node": "w1", "name": "kube-flannel-ds-x", "ready": False, "reason": "CrashLoopBackOff"}


def daemon_set(args, generation, **metadata):
    metadata = {"name": "agent", "namespace": "net", "annotations": {differences.GENERATION: generation}, **metadata}
    spec = {"template": {"spec": {"containers": [{"name": "main", "image": "agent:1", "args": args}]}}}
    return {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": metadata, "spec": spec}


def entry(manager, field):
    containers = {'k:{"name":"main"}': {".": {}, f"f:{field}": {}}}
    fields = {"f:spec": {"f:template": {"f:spec": {"f:containers": containers}}}}
    return {"manager": manager, "time": "2026-01-01T00:00:00Z", "fieldsV1": fields}


@pytest.mark.parametrize(
    ("entries", "managers", "pending", "age"),
    [
        ([entry("kubeops", "image"), entry("kubectl-edit", "args")], ["kubectl-edit"], False, 60),
        ([entry("kubeops", "args"), entry("kubectl-set", "image")], [], True, 60),
        ([entry("kubeops", "image")], [], False, None),
    ],
)
def test_only_the_managers_of_differing_fields_count(entries, managers, pending, age):
    wanted, live = daemon_set(["--secret=a"], "2"), daemon_set(["--secret=b"], "1", managedFields=entries)
    (found,) = differences.find([wanted], {key(live): live}, {key(wanted): wanted}, "kubeops", NOW)
    assert found["fields"] == ["spec.template.spec.containers[main].args"]
    assert (found["managers"], found["pending"], found["age"]) == (managers, pending, age)
    assert "secret" not in str(found)


def test_missing_and_equal_objects():
    item = daemon_set([], "1")
    assert [one["missing"] for one in differences.find([item], {}, {}, "kubeops", NOW)] == [True]
    assert not list(differences.find([item], {key(item): item}, {key(item): item}, "kubeops", NOW))


def evidence(pods, **compared):
    case = {"nodes": {"cp1": None, "w1": None}, "cluster": {"pods": pods}}
    nodes = [Node(n, n, n == "cp1", observed=diagnosis_cases.result(case, n)["evidence"]) for n in case["nodes"]]
    return Evidence(nodes, nodes[0].cluster, network_objects=compared)


def test_the_object_comes_before_the_agent_that_fails():
    seen = evidence([CRASHING], differences=[EDITED])
    first, *others = (rank.as_dict(cause, seen.access) for cause in rank.ranked(seen))
    assert first["rule"] == "objects.changed" and "kube-flannel-cfg" in first["what"]
    assert first["commands"][0].endswith("repair_cluster")
    assert [one["rule"] for one in others] == ["pods.agent"] and "effect of finding 1" in others[0]["fix"]


@pytest.mark.parametrize("others", [[], [{**CRASHING, "reason": "PodInitializing"}]], ids=["alone", "flannel waits"])
def test_a_policy_controller_that_is_down_comes_first(others):
    controller = {**CRASHING, "app": "kubeops-network-policies", "name": "kubeops-network-policies-x"}
    first = rank.ranked(evidence([*others, controller]))[0]
    assert first.rule == "pods.agent" and "kubeops-network-policies" in first.what


def test_an_object_of_argo_cd_is_a_cause_of_its_own_without_repair_cluster():
    live, wanted = daemon_set(["b"], "1", managedFields=[entry("argocd-controller", "args")]), daemon_set(["a"], "1")
    theirs = differences.find([wanted], {key(live): live}, {key(wanted): wanted}, "kubeops", NOW)
    seen = evidence([CRASHING], differences=[*theirs, EDITED])
    causes = [rank.as_dict(cause, seen.access) for cause in rank.ranked(seen) if cause.rule == "objects.changed"]
    fixes = {"net/agent" in cause["what"]: f"{cause['fix']} {cause['commands']}" for cause in causes}
    assert "Correct it in Git" in fixes[True] and "repair_cluster" not in fixes[True]
    assert "repair_cluster" in fixes[False]


def test_a_difference_in_a_healthy_network_is_drift():
    assert rank.ranked(evidence([], differences=[EDITED])) == []


def test_a_comparison_that_failed_is_reported():
    causes = rank.ranked(evidence([CRASHING], msg="no manifest"))
    assert [one.rule for one in causes] == ["pods.agent", "unhealthy.not_inspected"]


@pytest.mark.parametrize(
    ("kinds", "change", "blamed"),
    [
        (["pods.agent"], {"age": WEEK}, True),
        (["test.remote"], {"missing": True, "age": None}, True),
        (["pods.agent"], {"pending": True}, True),
        (["pods.agent"], {"pending": True, "age": WEEK}, False),
        (["test.remote"], {"pending": True}, False),
        (["pods.agent", "test.remote", "kubelet.runtime"], {}, False),
        (["test.remote", "network.blocked"], {}, False),
        (["test.remote", "live.pod_network"], {}, True),
        (["test.remote", "live.pod_network"], {"age": WEEK}, False),
        (["dns.loop"], {}, False),
    ],
)
def test_which_differences_are_causes(kinds, change, blamed):
    findings = [Cause(kind, ("w1",), "", (), Fix("", None)) for kind in kinds]
    assert bool(network_objects.blamed(evidence([], differences=[{**EDITED, **change}]), findings)) == blamed
