# SPDX-License-Identifier: GPL-3.0-or-later
"""What ordinary applications do to a diagnosis: policy engines, monitoring, old pods and their secrets."""

from __future__ import annotations

import json
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import cluster, services
from ansible_collections.kubeops.cluster.plugins.module_utils._health.job import admission
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rules_job, rules_pods
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence

from tests import diagnosis_cases

DEFAULT = "new pods in default"
FLANNEL = {
    "pods": [{"app": "flannel", "node": "w1", "name": "flannel-1", "ready": False, "reason": "CrashLoopBackOff"}]
}
NOT_READY = {"nodes": {"w1": {"ready": False, "reason": "KubeletNotReady"}}}
SHOP = {"namespace": "shop", "workload": "Deployment web", "pods": 1, "reason": "denied", "pod": "", "defaults": ""}
AGENT = {"kind": "DaemonSet", "namespace": "kube-flannel", "name": "flannel", "app": "flannel", "selector": {}}
NO_AGENT = {"workloads": [{**AGENT, "lacking": 1, "rejection": "", "event": "", "excluded": {}}]}


def webhook(*blocks, serving=True):
    backend = {"name": "policy/a", "exists": serving, "serving": serving}
    hook = {"kind": "validatingwebhookconfiguration", "configuration": "a", "name": "a", "timeout": 10, "error": "EOF"}
    return {"webhooks": [{**hook, "resources": ["pods"], "service": "policy/a", "backend": backend, "blocks": blocks}]}


def policy(*blocks):
    rejection = {"kind": "ValidatingAdmissionPolicy", "name": "a", "namespace": "", "message": "no", "workloads": []}
    return {"job": {"admission": {"rejections": [{**rejection, "blocks": blocks, "outage": True}]}}}


@pytest.mark.parametrize(
    ("blocker", "other", "causes"),
    [
        (webhook(DEFAULT), FLANNEL, ["pods.agent"]),
        (webhook(DEFAULT, serving=False), FLANNEL, ["api.webhook", "pods.agent"]),
        (webhook(DEFAULT, "new pods in kube-flannel"), FLANNEL, ["api.webhook", "pods.agent"]),
        (webhook(DEFAULT), NOT_READY, ["api.webhook", "kubelet.not_ready"]),
        (policy(DEFAULT, "new pods in shop"), FLANNEL, ["job.admission", "pods.agent"]),
        (policy(DEFAULT, "new pods in shop"), NOT_READY, ["job.admission", "kubelet.not_ready"]),
        (webhook(DEFAULT), {"lacking": [SHOP]}, ["api.webhook"]),
        (policy(DEFAULT), {"lacking": [SHOP]}, ["job.admission"]),
        (webhook(DEFAULT), {**FLANNEL, **NO_AGENT}, ["api.webhook"]),
        (webhook("new pods in kube-system"), FLANNEL, ["api.webhook"]),
        (webhook("the Leases of Nodes"), NOT_READY, ["api.webhook"]),
    ],
)
def test_what_rejects_only_applications_does_not_explain_the_cluster(blocker, other, causes):
    found = diagnosis_cases.diagnose({"nodes": {"cp1": None, "w1": None}, "cluster": {**blocker, **other}})["causes"]
    assert [cause["rule"] for cause in found if "effect of finding" not in cause["fix"]] == causes


NO_PARAMETER = "failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction"


@pytest.mark.parametrize(
    ("error", "rejected", "outage", "removed"),
    [
        (NO_PARAMETER, {admission.TEST_POD}, False, False),
        (NO_PARAMETER, {admission.TEST_POD, admission.SYSTEM}, True, False),
        (NO_PARAMETER, {admission.TEST_POD, admission.APPLICATION}, True, False),
        ("failed to configure binding: paramKind kind `a.test/v1, Kind=A` not known", {admission.TEST_POD}, True, True),
    ],
)
def test_a_policy_with_a_parameter_for_each_namespace_stays(error, rejected, outage, removed):
    message = f"pods \"a\" is forbidden: ValidatingAdmissionPolicy 'a' with binding 'b' denied request: {error}"
    purposes = (admission.TEST_POD, admission.SYSTEM, admission.APPLICATION)
    writes = [admission.Write("new pods", purpose, "a", "POST", "", {}) for purpose in purposes]
    results = {write: message if write.purpose in rejected else "" for write in writes}
    assert admission.is_outage(list(filter(results.get, writes)), results, confirmed=False) == outage
    culprit = dict(zip(("kind", "name", "namespace"), admission.culprit(message, "a"), strict=True))
    assert rules_job.admit(culprit, message).command.repairs == removed


@pytest.mark.parametrize(("reference", "removed"), [({"name": "a"}, False), ({"name": "a", "namespace": "b"}, True)])
def test_only_a_binding_that_has_lost_its_one_parameter_is_removed(reference, removed):
    api = SimpleNamespace(get=lambda _path: {"spec": {"paramRef": reference}})
    culprit = admission._located(api, "ValidatingAdmissionPolicyBinding", "b", "")
    assert rules_job.admit(culprit, NO_PARAMETER).command.repairs == removed


def pod(phase="Running", **state):
    containers = [{"name": "web", "state": state}]
    status = {"phase": phase, "conditions": [{"type": "Ready", "status": "False"}], "containerStatuses": containers}
    return {"metadata": {"name": "web-1"}, "spec": {}, "status": status}


def without_endpoints(address="10.96.0.9", pods=(), replicas=1):
    """The findings about a Service of a Deployment."""
    labels = {"app": "web"}
    metadata = {"namespace": "shop", "name": "web"}
    lists = {
        "services": [{"metadata": metadata, "spec": {"selector": labels, "clusterIP": address}}],
        "deployments": [
            {"metadata": metadata, "spec": {"replicas": replicas, "template": {"metadata": {"labels": labels}}}}
        ],
    }

    def items(path, _fields=()):
        kept = [listed for listed in pods if f"status.phase%21%3D{listed['status']['phase']}" not in path]
        return {**lists, "pods": kept}.get(path.partition("?")[0].rpartition("/")[2], [])

    return list(rules_pods.endpoints(Evidence([], {"idle_services": services.idle(SimpleNamespace(items=items))})))


@pytest.mark.parametrize(
    ("service", "findings"),
    [
        ({"address": "None"}, 0),
        ({"pods": [pod("Failed")], "replicas": 0}, 0),
        ({"pods": [pod("Succeeded")], "replicas": 0}, 0),
        ({"pods": [pod(running={})]}, 1),
        ({}, 1),
    ],
)
def test_services_that_need_no_endpoints(service, findings):
    assert len(without_endpoints(**service)) == findings


@pytest.mark.parametrize(
    ("state", "reason", "message"),
    [
        ("terminated", "Error", "cannot connect with shop/plantedValue@db"),
        ("waiting", "RunContainerError", 'exec: "mysql -pplantedValue": executable file not found in $PATH'),
    ],
)
def test_an_application_s_messages_are_not_quoted(state, reason, message):
    (cause,) = without_endpoints(pods=[pod(**{state: {"reason": reason, "message": message}})])
    assert cause.evidence == (f"web-1: {reason}",)


@pytest.mark.parametrize(("reason", "quoted"), [("Error", False), ("OOMKilled", False), ("StartError", True)])
def test_a_system_pod_s_status_does_not_bring_its_raw_log(reason, quoted):
    summary = json.dumps(cluster.pod_summary(pod(terminated={"reason": reason, "message": "plantedValue"})))
    assert (reason in summary, "plantedValue" in summary) == (True, quoted)
