# SPDX-License-Identifier: GPL-3.0-or-later
"""What ordinary applications do to a diagnosis: policy engines, monitoring, old pods and their secrets."""

from __future__ import annotations

import json
from datetime import timedelta
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import cluster, services
from ansible_collections.kubeops.cluster.plugins.module_utils._health.job import admission
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import unlocked
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rules_job, rules_pods
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence

from tests import diagnosis_cases

DEFAULT = "new pods in default"
FLANNEL = {
    "pods": [{"app": "flannel", "node": "w1", "name": "flannel-1", "ready": False, "reason": "CrashLoopBackOff"}]
}
NOT_READY = {"nodes": {"w1": {"ready": False, "reason": "KubeletNotReady"}}}
SILENT = {"nodes": {"w1": {"ready": False, "reason": "NodeStatusUnknown"}}}
FAILED_CALL = 'Error creating: Internal error occurred: failed calling webhook "a": failed to call webhook: EOF'
SHOP = {"namespace": "shop", "workload": "Deployment web", "pods": 1, "reason": FAILED_CALL, "pod": "", "defaults": ""}
AGENT = {"kind": "DaemonSet", "namespace": "kube-flannel", "name": "flannel", "app": "flannel", "selector": {}}
NO_AGENT = {"workloads": [{**AGENT, "lacking": 1, "rejection": "", "event": "", "excluded": {}}]}


def webhook(*blocks, name="a", **backend):
    hook = {"kind": "validatingwebhookconfiguration", "configuration": name, "name": name, "timeout": 10}
    backend = {"name": f"policy/{name}", "exists": backend.get("serving", True), "serving": True, **backend}
    hook |= {"resources": ["pods"], "service": backend["name"], "backend": backend, "error": "EOF"}
    return {"webhooks": [{**hook, "blocks": blocks}]}


def rejected_test_pods(message=FAILED_CALL):
    events = [{"reason": "FailedCreate", "message": message, "involvedObject": {"name": "echo"}}] if message else []
    verdict = unlocked.judge(["w1"], [], events)["w1"]
    without = {"failed": {}, "untested": {}, "failed" if verdict["fault"] else "untested": {"w1": verdict["reason"]}}
    return {"namespace": "test", "pods": [], "clients": [], "targets": {"dns_pods": [{}]}, "without_pods": without}


def diagnosed(objects, test_pods=None, **nodes):
    case = {"nodes": {"cp1": None, "w1": None, **nodes}, "cluster": objects, "test_pods": test_pods or {}}
    return diagnosis_cases.diagnose(case)["causes"]


def roots(found):
    return [cause["rule"] for cause in found if "effect of finding" not in cause["fix"]]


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
        (webhook(DEFAULT, "new pods in kube-flannel"), {**FLANNEL, **NO_AGENT}, ["api.webhook"]),
        (webhook(DEFAULT), {**FLANNEL, **NO_AGENT}, ["pods.agent"]),
        (policy(DEFAULT), {**FLANNEL, **NO_AGENT}, ["job.admission", "pods.agent"]),
        (webhook("new pods in kube-system"), FLANNEL, ["api.webhook"]),
        (webhook("the Leases of Nodes"), NOT_READY, ["api.webhook"]),
    ],
)
def test_what_rejects_only_applications_does_not_explain_the_cluster(blocker, other, causes):
    assert roots(diagnosed({**blocker, **other}, rejected_test_pods())) == causes


LEASE, SYSTEM = "the controller manager's Lease", "new pods in kube-system"
NO_LEADER = {"job": {"leases": [{"name": "kube-controller-manager", "holder": "a", "renewed": "", "blocked": False}]}}
NO_PODS = {"serving": False, "exists": True, "pods": [], "stopped": "", "failure": ""}
ROLLOUT = {**NO_PODS, "pods": ["a-1: ContainerCreating"], "starting": True}


@pytest.mark.parametrize(
    ("objects", "test_pods", "bypassed"),
    [
        (webhook(DEFAULT), None, []),
        (webhook(DEFAULT, SYSTEM, LEASE), None, []),
        (webhook(DEFAULT, SYSTEM, **ROLLOUT), rejected_test_pods(), []),
        (webhook(DEFAULT), rejected_test_pods('admission webhook "a" denied the request'), []),
        (webhook(DEFAULT, name="b"), rejected_test_pods(), []),
        ({**webhook(DEFAULT), **NO_LEADER}, None, []),
        ({"webhooks": webhook(DEFAULT, **NO_PODS)["webhooks"] + webhook(SYSTEM, name="b")["webhooks"]}, None, ["a"]),
        (webhook(DEFAULT, "new pods in policy", **NO_PODS), None, ["a"]),
        (webhook(DEFAULT, **NO_PODS | {"pods": ["a-1: CrashLoopBackOff"]}), None, ["a"]),
        (webhook(DEFAULT), rejected_test_pods(), ["a"]),
        (webhook(DEFAULT), rejected_test_pods(""), ["a"]),
        (webhook(DEFAULT), rejected_test_pods(json.dumps(FAILED_CALL)), ["a"]),
        ({**webhook(DEFAULT), "lacking": [SHOP]}, None, ["a"]),
        ({**webhook(SYSTEM), "workloads": [{**NO_AGENT["workloads"][0], "event": FAILED_CALL}]}, None, ["a"]),
        ({**webhook(LEASE), **NO_LEADER}, None, ["a"]),
        ({**webhook("the Leases of Nodes"), **SILENT}, None, ["a"]),
    ],
)
def test_a_dry_run_alone_does_not_switch_a_webhook_off(objects, test_pods, bypassed):
    found = [cause for cause in diagnosed(objects, test_pods) if cause["rule"] == "api.webhook"]
    commands = " ".join(command for cause in found for command in cause["commands"])
    assert [name for name in "ab" if f"validatingwebhookconfiguration {name} " in commands] == bypassed
    assert [cause["certainty"] for cause in found] == ["certain" if bypassed else "likely"]


def test_a_webhook_s_slow_moment_explains_nothing():
    assert "kubelet.not_ready" in roots(diagnosed({**webhook(DEFAULT, SYSTEM), **NOT_READY}))


def without_image(app, name=""):
    reason = "main: ImagePullBackOff Back-off pulling image"
    return {"app": app, "node": "cp1", "name": name or f"{app}-cp1", "ready": False, "reason": reason}


CRASHING = {"app": "flannel", "node": "cp1", "name": "flannel-1", "ready": False, "reason": "CrashLoopBackOff"}
ETCD_EXITED = {"containers": {"etcd": {"running": False, "log": "panic: unknown"}}}
SYNC = 'E0105 07:00:01.000000 1 pod_workers.go:1338] "Error syncing pod, skipping" err="failed to '
NO_SANDBOX = SYNC + r'\"CreatePodSandbox\" for \"a_kube-system(1)\": {}"'
NO_PAUSE = NO_SANDBOX.format("failed to get sandbox image pause:0: failed to pull image")
NO_IMAGE = SYNC + r'\"StartContainer\" for \"{}\" with ImagePullBackOff" pod="kube-system/a"'


@pytest.mark.parametrize(
    ("pods", "node", "logged", "others"),
    [
        ([without_image("metrics-server")], {}, "", []),
        ([without_image("metrics-server")], ETCD_EXITED, "", ["start.container"]),
        ([without_image("metrics-server"), CRASHING], {}, "", ["pods.agent"]),
        ([without_image("metrics-server")], {}, NO_SANDBOX.format("runc create failed"), ["pods.sandbox"]),
        ([without_image("metrics-server"), {**CRASHING, "app": "csi"}], {}, "", ["unhealthy.pod"]),
        ([without_image("kube-dns"), CRASHING], ETCD_EXITED, "", ["pods.agent", "start.container"]),
        ([without_image("kube-scheduler"), CRASHING], ETCD_EXITED, "", ["pods.agent", "start.container"]),
        ([without_image("flannel")], ETCD_EXITED, "", ["start.container"]),
        ([], ETCD_EXITED, NO_IMAGE.format("etcd-backup"), ["start.container"]),
        ([], ETCD_EXITED, NO_IMAGE.format("etcd"), []),
        ([without_image("etcd")], ETCD_EXITED, "", []),
        ([without_image("kube-scheduler")], {"containers": {"kube-scheduler": None}}, "", []),
        ([without_image("kube-proxy"), CRASHING], {}, "", []),
        ([without_image("flannel")], {}, "", []),
        ([without_image("kube-dns")], {}, "", []),
        ([CRASHING], ETCD_EXITED, NO_PAUSE, []),
    ],
)
def test_a_missing_image_explains_only_what_needs_it(pods, node, logged, others):
    found = diagnosed({"pods": pods}, cp1={**node, "journal": {"kubelet": logged}})
    assert sorted(roots(found)) == sorted(["start.image", *others])


@pytest.mark.parametrize(
    ("resource", "namespace", "nodes"),
    [
        ("", "", ["w1"]),
        ("networkpolicies", "db", ["w1"]),
        ("networkpolicies", "shop", []),
        ("globalnetworkpolicies", "", []),
    ],
)
def test_no_probe_starts_under_a_calico_policy(resource, namespace, nodes):
    status = {"podIP": "10.244.1.2", "conditions": [{"type": "Ready", "status": "True"}]}
    lists = {
        "/api/v1/pods": [
            {"metadata": {"name": "a", "namespace": "shop"}, "spec": {"nodeName": "w1"}, "status": status}
        ],
        f"/apis/crd.projectcalico.org/v1/{resource}": [{"metadata": {"namespace": namespace} if namespace else {}}],
    }
    api = SimpleNamespace(items=lambda path, _fields=(): lists.get(path.partition("?")[0], []), get=lambda _path: None)
    assert list(cluster.targets(api)["sources"]) == nodes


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


COLLECTED = clock.now()


def pod(phase="Running", age=3600, restarts=0, **state):
    created = (COLLECTED - timedelta(seconds=age)).isoformat()
    containers = [{"name": "web", "state": state, "restartCount": restarts}]
    status = {"phase": phase, "conditions": [{"type": "Ready", "status": "False"}], "containerStatuses": containers}
    return {"metadata": {"name": "web-1", "creationTimestamp": created}, "spec": {}, "status": status}


def without_endpoints(address="10.96.0.9", pods=(), replicas=1, stopped=0):
    """The findings about a Service of a Deployment. stopped: how many without replicas are listed before it."""
    lists = {"services": [], "deployments": []}
    for name, count in {**{f"old-{number}": 0 for number in range(stopped)}, "web": replicas}.items():
        labels, metadata = {"app": name}, {"namespace": "shop", "name": name}
        template = {"metadata": {"labels": labels}}
        lists["services"].append({"metadata": metadata, "spec": {"selector": labels, "clusterIP": address}})
        lists["deployments"].append({"metadata": metadata, "spec": {"replicas": count, "template": template}})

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
        ({"pods": [pod(age=5, running={})]}, 0),
        ({"pods": [pod(age=5, restarts=1, running={})]}, 1),
        ({"pods": [pod(age=5, running={}), pod(running={})]}, 1),
        ({"pods": [pod(age=5, waiting={"reason": "ContainerCreating"})]}, 0),
        ({"pods": [pod(age=5, waiting={"reason": "ImagePullBackOff"})]}, 1),
        ({"stopped": services.MAX_IDLE}, 1),
        ({}, 1),
    ],
)
def test_services_that_need_no_endpoints(service, findings, monkeypatch):
    monkeypatch.setattr(clock, "now", lambda: COLLECTED)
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
