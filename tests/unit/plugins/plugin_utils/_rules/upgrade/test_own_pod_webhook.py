# SPDX-License-Identifier: GPL-3.0-or-later
"""A webhook that intercepts the creation of its only pod, from the API's objects to the plans' refusal."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health import extensions
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade.assemble import Seen
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.predict import Accepted
from ansible_collections.kubeops.cluster.plugins.module_utils._version.upgrade_path import UpgradeRequest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade import patch, plan
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.gates import Limits

from .test_gates import TODAY, Data, everything
from .test_patch import REBOOT, one_by_one

NAME = "kubernetes.io/metadata.name"


def rule(**changed: Any) -> Data:
    return {"rules": [{"apiGroups": [""], "operations": ["CREATE"], "resources": ["pods"], **changed}]}


def excluding(selector: str, key: str, value: str) -> Data:
    return {selector: {"matchExpressions": [{"key": key, "operator": "NotIn", "values": [value]}]}}


def endpoint(name: str, *, ready: bool = True) -> Data:
    return {"conditions": {"ready": ready}, "targetRef": {"kind": "Pod", "namespace": "policy", "name": name}}


class Api:
    """One webhook. The keys endpoints and owner describe its pods; the others are the webhook's."""

    def __init__(self, given: Data) -> None:
        hook = {"name": "pods", "clientConfig": {"service": {"namespace": "policy", "name": "hook"}}, **rule(), **given}
        owner = {"kind": given.get("owner", "ReplicaSet"), "name": "hook", "controller": True}
        pod = {"name": "a", "namespace": "policy", "uid": "1", "labels": {"app": "hook"}, "ownerReferences": [owner]}
        self.lists = {
            "validatingwebhookconfigurations": [{"metadata": {"name": "policy"}, "webhooks": [hook]}],
            "endpointslices": [{"endpoints": given.get("endpoints", [endpoint("a")])}],
        }
        self.get = {
            "/api/v1/namespaces/policy": {"metadata": {"name": "policy", "labels": {NAME: "policy"}}},
            "/api/v1/namespaces/policy/pods/a": {"metadata": pod, "spec": {"nodeName": "w1"}},
        }.get

    def items(self, path: str) -> list[Data]:
        return self.lists.get(path.partition("?")[0].rpartition("/")[2], [])


def refusals(given: Data, accepted: Accepted | None, patched: str = "w1", target: str = "1.36.3") -> list[list[str]]:
    """The rules that refuse an upgrade, and those that refuse a reboot."""
    cluster, nodes = everything()
    api: Any = Api(given)
    cluster["webhooks"] = extensions.webhooks(api, only_used=True)
    seen = Seen(cluster, nodes)
    options = plan.Options(UpgradeRequest(KubeVersion.parse(target)), Limits({}), {}, plan.Pace(), accepted=accepted)
    upgrade = plan.plan(seen, {}, options, TODAY)
    reboot = patch.plan(seen, {patched: [REBOOT]}, patch.Options(Limits({}), {}, one_by_one, accepted))
    return [[entry.rule for entry in made.verdicts if entry.status == "error"] for made in (upgrade, reboot)]


CASES = {
    "one replica": ({}, True),
    "wildcards": (rule(apiGroups=["*"], operations=["*"], resources=["*/*"]), True),
    "pods and their subresources": (rule(resources=["pods/*"]), True),
    "dual-stack": ({"endpoints": [endpoint("a"), endpoint("a")]}, True),
    "the second replica is not ready": ({"endpoints": [endpoint("a"), endpoint("b", ready=False)]}, True),
    "another namespace is excluded": (excluding("namespaceSelector", NAME, "kube-system"), True),
    "a condition about something else": ({"matchConditions": [{"expression": "!request.dryRun"}]}, True),
    "two replicas": ({"endpoints": [endpoint("a"), endpoint("b")]}, False),
    "its namespace is excluded": (excluding("namespaceSelector", NAME, "policy"), False),
    "its pod is excluded": (excluding("objectSelector", "app", "hook"), False),
    "a condition excludes it": ({"matchConditions": [{"expression": "request.namespace != 'policy'"}]}, False),
    "fails open": ({"failurePolicy": "Ignore"}, False),
    "only updates": (rule(operations=["UPDATE"]), False),
    "only evictions": (rule(resources=["pods/eviction"]), False),
    "only cluster-scoped objects": (rule(resources=["*"], scope="Cluster"), False),
    "a DaemonSet is not evicted": ({"owner": "DaemonSet"}, False),
    "outside the cluster": ({"endpoints": [{"addresses": ["192.0.2.1"]}]}, False),
}


@pytest.mark.parametrize(("given", "refused"), CASES.values(), ids=CASES)
def test_the_drain_of_its_node_is_refused(given: Data, refused: bool) -> None:
    assert refusals(given, Accepted()) == [["gate.webhooks"] * refused] * 2


def test_runs_that_do_not_drain_its_node_go_ahead() -> None:
    assert refusals({}, None) == [[], []]
    assert refusals({}, Accepted(), patched="cp2", target="1.35.6") == [[], []]
