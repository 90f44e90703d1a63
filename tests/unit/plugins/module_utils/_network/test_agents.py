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
    found = list(agents.problems(item("w1", *node), [item("agent", *pod)], NOW))
    assert found == ([f"pod kube-system/agent on w1: {problem}"] if problem else [])
