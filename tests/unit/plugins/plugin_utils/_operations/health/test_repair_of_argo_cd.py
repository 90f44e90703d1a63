# SPDX-License-Identifier: GPL-3.0-or-later
"""repair_cluster names Argo CD's objects, and repairs the others."""

from __future__ import annotations

from contextlib import nullcontext

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects import model
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair import objects
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import repair
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rules_objects
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import IN_ARGO_CD, REPAIR
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests import diagnosis_cases


def fault(key, area, manager):
    live = {"metadata": {"name": key.name, "managedFields": [{"manager": manager}]}}
    return model.Fault(key, area, "is invalid", "it fails", live, {})


COREFILE = fault(model.COREFILE, "coredns", "argocd-controller")
PROXY = fault(model.Key("DaemonSet", "kube-proxy", "kube-system"), "kube-proxy", "kubectl-edit")
AGENT = {"object": "DaemonSet net/agent", "missing": False, "fields": ["spec"], "argo_cd": True}
SETTINGS = {**AGENT, "object": "ConfigMap net/settings", "argo_cd": False}


def evidence(faults):
    node = Node("cp1", "cp1", True, observed=diagnosis_cases.result({"nodes": {"cp1": None}}, "cp1")["evidence"])
    return Evidence([node], {**node.cluster, "job": {"objects": [found.as_dict() for found in faults]}})


def planned(monkeypatch, faults, network):
    monkeypatch.setattr(repair.diagnosis, "gathered", lambda *_inputs: evidence(faults))
    monkeypatch.setattr(repair.diagnosis, "left_out", lambda _host: [])
    monkeypatch.setattr(repair.network_objects, "blamed", lambda *_inputs: network)
    return repair.plan(Host({}), collected={}, probed={}, compared={})


@pytest.mark.parametrize(
    ("faults", "network", "restored", "left"),
    [
        ([PROXY], [SETTINGS], [str(PROXY.key), SETTINGS["object"]], []),
        ([COREFILE, PROXY], [], [str(PROXY.key)], [str(COREFILE.key)]),
        ([COREFILE], [AGENT, SETTINGS], [SETTINGS["object"]], [str(COREFILE.key), AGENT["object"]]),
    ],
)
def test_the_rest_is_repaired(monkeypatch, faults, network, restored, left):
    found = planned(monkeypatch, faults, network)
    changes = [change["change"] for change in found["changes"] if change["change"].startswith("restore")]
    assert changes == [f"restore the {name}" for name in restored]
    assert [line.partition(": Argo CD manages")[0] for line in found["left"]] == left
    assert AGENT["object"] not in found["network"] and bool(found["objects_host"]) == (PROXY in faults)


@pytest.mark.parametrize(("faults", "network"), [([COREFILE], []), ([], [AGENT])])
def test_nothing_else_to_repair_is_a_refusal(monkeypatch, faults, network):
    with pytest.raises(Refusal, match=r"Argo CD manages it.*Correct it in Git"):
        planned(monkeypatch, faults, network)


def test_the_node_leaves_them_out_too(monkeypatch):
    monkeypatch.setattr(objects, "privileged", nullcontext)
    monkeypatch.setattr(objects.probe, "faults", lambda *_arguments: [COREFILE, PROXY])
    assert [step.target for step in objects.plan(None, []).steps] == [str(PROXY.key)]


def test_the_diagnosis_prints_no_repair_for_them():
    theirs, ours = (cause.fix for cause in rules_objects.causes(evidence([COREFILE, PROXY])))
    assert (theirs, ours.command) == (IN_ARGO_CD, REPAIR)
