# SPDX-License-Identifier: GPL-3.0-or-later
from datetime import datetime, timedelta, timezone

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._network import agents

NOW = datetime(2027, 1, 1, tzinfo=timezone.utc)


def item(name, ready, age, owner="", kind="DaemonSet"):
    since = f"{NOW - timedelta(seconds=age):%Y-%m-%dT%H:%M:%SZ}"
    owners = {"ownerReferences": [{"kind": kind, "name": owner}]} if owner else {}
    return {
        "metadata": {"name": name, "namespace": "kube-system", **owners},
        "status": {"conditions": [{"type": "Ready", "status": str(ready), "lastTransitionTime": since}]},
    }


@pytest.mark.parametrize(
    ("node", "pod", "problem"),
    [
        pytest.param((True, 60), (True, 60, "cilium"), "", id="works"),
        pytest.param((True, 60), (False, 60, "cilium"), "it is not ready", id="agent"),
        pytest.param((True, 60), (False, 60, "kube-proxy"), "it is not ready", id="kube-proxy"),
        pytest.param((True, 60), (True, 1, "kube-flannel-ds"), "it does not stay ready", id="between two crashes"),
        pytest.param((True, 1), (True, 9000, "cilium"), "it does not stay ready", id="status from before the boot"),
        pytest.param((True, -90), (True, -90, "cilium"), "", id="the node's clock is ahead"),
        pytest.param((True, 60), (False, 60, "node-exporter"), "", id="another DaemonSet"),
        pytest.param((True, 60), (False, 60, "cilium", "Job"), "", id="another kind"),
        pytest.param((True, 60), (False, 60), "", id="no owner"),
        pytest.param((False, 60), (False, 60, "cilium"), "", id="the node is down"),
    ],
)
def test_problems(node, pod, problem):
    found = list(agents.problems(item("w1", *node), [item("agent", *pod)], [], NOW))
    assert found == ([f"pod kube-system/agent on w1: {problem}"] if problem else [])


GPU, PRESSURE = ({"key": key, "effect": "NoSchedule"} for key in ("gpu", "node.kubernetes.io/disk-pressure"))
WINDOWS = {"nodeSelectorTerms": [{"matchExpressions": [{"key": "os", "operator": "In", "values": ["windows"]}]}]}


@pytest.mark.parametrize(
    ("name", "spec", "taints", "pod", "missing"),
    [
        pytest.param("cilium", {}, [], {}, False, id="it has its pod"),
        pytest.param("cilium", {"nodeSelector": {"os": "linux"}}, [], None, True, id="no pod"),
        pytest.param("kube-proxy", {}, [], {}, True, id="only the pod of another agent"),
        pytest.param("cilium", {}, [], {"deletionTimestamp": "2027-01-01T00:00:00Z"}, True, id="terminating"),
        pytest.param("node-exporter", {}, [], None, False, id="not an agent"),
        pytest.param("cilium", {"nodeSelector": {"os": "windows"}}, [], None, False, id="selector"),
        pytest.param(
            "cilium",
            {"affinity": {"nodeAffinity": {agents.capacity.REQUIRED: WINDOWS}}},
            [],
            None,
            False,
            id="affinity",
        ),
        pytest.param("cilium", {}, [GPU], None, False, id="taint"),
        pytest.param("cilium", {"tolerations": [{"operator": "Exists"}]}, [GPU], None, True, id="tolerated taint"),
        pytest.param("cilium", {}, [PRESSURE], None, True, id="the controller adds the toleration"),
    ],
)
def test_a_missing_pod(name, spec, taints, pod, missing):
    node, agent = {**item("w1", True, 60), "spec": {"taints": taints}}, item("agent", True, 60, "cilium")
    node["metadata"]["labels"] = {"os": "linux"}
    agent["metadata"].update(pod or {})
    daemon_set = {"metadata": {"name": name, "namespace": "kube-system"}, "spec": {"template": {"spec": spec}}}
    found = list(agents.problems(node, [] if pod is None else [agent], [daemon_set], NOW))
    assert found == ([f"DaemonSet kube-system/{name} has no pod on w1"] if missing else [])
