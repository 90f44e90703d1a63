# SPDX-License-Identifier: GPL-3.0-or-later
"""Diagnosis and repair of API objects, on a real API server in which kubeadm has created its objects."""

from __future__ import annotations

import json
import os
import select
import shlex
import shutil
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import lacking_pods, watches
from ansible_collections.kubeops.cluster.plugins.module_utils._health.job import (
    admission,
    api_servers,
    controllers,
    flow_control,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._health.job import pods as pod_checks
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects import default_roles, probe, rbac
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects.model import Key
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import api as kube_api
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import api_service, config, privileged
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair import objects
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import (
    rules_job,
    rules_objects,
    rules_pods,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Cause, Evidence
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import Command
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server, published_charts
from tests.e2e.cluster import FULL_ONLY

SYSTEM, SUBNET = "kube-system", "127.96.0.0/16"
RUNNER = Runner(Programs())
CHECKS = {
    "admission": admission.check,
    "scheduling": pod_checks.scheduling,
    "deletion": pod_checks.deletion,
    "namespaces": pod_checks.namespaces,
    "leases": controllers.leases,
    "ignored": controllers.ignored,
    "groups": api_servers.groups,
    "flow_control": flow_control.starved,
}


@dataclass
class Cluster:
    api: ApiClient
    documents: list[config.Document]

    def causes(self, check: str) -> list[Cause]:
        return list(rules_job.causes(Evidence([], {"job": {check: CHECKS[check](self.api)}})))

    def cause(self, check: str) -> Cause:
        (found,) = clock.watch(lambda: self.causes(check), bool, 30, 0.2)
        return found

    def ends(self, check: str, command: Command | None) -> None:
        run(command)
        assert clock.until(lambda: not self.causes(check), 30, 0.2)

    def pod(self, namespace: str, name: str, **metadata: Any) -> str:
        """A running pod. Returns its path."""
        owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": name, "uid": "1"}
        body = {
            "metadata": {"name": name, "ownerReferences": [owner], "labels": {"team": "a"}, **metadata},
            "spec": {"containers": [{"name": "main", "image": "app"}]},
        }
        self.api.create(object_path("pods", "", namespace), body)
        path = object_path("pods", name, namespace)
        self.api.patch(f"{path}/status", {"status": {"phase": "Running"}})
        return path


def run(command: Command | None) -> None:
    assert command
    subprocess.run(["sh", "-ec", " && ".join(f"kubectl {call}" for call in command.words)], check=True)


@pytest.fixture(scope="module", name="cluster")
def _cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cluster]:
    """Its admin.conf is damaged, so every repair has to use the CA's key. No controller starts pods."""
    root = tmp_path_factory.mktemp("api")
    with api_server.running(root) as session, pytest.MonkeyPatch.context() as patch:
        for name in ("kubeadm", "kubectl"):
            versions = published_charts.bundled("binary", name)
            Path(shutil.copy(versions[max(versions)], root / name)).chmod(0o755)
        patch.setenv("PATH", str(root), prepend=os.pathsep)
        patch.setenv("KUBECONFIG", str(session.kubeconfig()))
        patch.setenv("KUBECACHEDIR", str(root / "cache"))
        patch.chdir(root)  # kubeadm resolves the relative paths of a kubeconfig from here
        own = {"CA_CERT": CA, "CA_KEY": "ca.key", "ADMIN_CONF": "log", "RUN": "run", "BACKUPS": "b", "KUBERNETES": ""}
        for name, file in own.items():
            patch.setattr(paths, name, str(root / file))
        patch.setattr(privileged, "SUPER_ADMIN_CONF", str(root / "none"))
        flags = (
            f"--advertise-address={session.address} --secure-port={session.port} --service-cluster-ip-range={SUBNET}"
        )
        (root / "pod").write_text(
            yaml.safe_dump(
                {"spec": {"containers": [{"name": "kube-apiserver", "command": ["kube-apiserver", *flags.split()]}]}}
            )
        )
        for module in (kube_api, objects):
            patch.setattr(module, "API_SERVER_MANIFEST", str(root / "pod"))
        patch.setattr(objects, "_require_pods", lambda *_: None)
        patch.setattr(api_servers, "READY_SECONDS", 30)  # other tests share the cores
        api = ApiClient(session.url, str(root / CA), str(root / IDENTITY), 60)
        yield _populated(api, root)


def _populated(api: ApiClient, root: Path) -> Cluster:
    settings = {
        "apiVersion": config.API_VERSIONS[probe.CLUSTER],
        "kind": probe.CLUSTER,
        "kubernetesVersion": api.get("/version")["gitVersion"],
        "controlPlaneEndpoint": api.url.partition("//")[2],
        "networking": {"serviceSubnet": SUBNET},
    }
    node = {"name": "w1", "criSocket": "unix:///dev/null"}
    init = {"apiVersion": settings["apiVersion"], "kind": "InitConfiguration", "nodeRegistration": node}
    (root / "kubeadm.yaml").write_text(config.dump([init, settings]))
    labels = {"kubernetes.io/os": "linux", "kubernetes.io/hostname": "w1"}
    ready = {"conditions": [{"type": "Ready", "status": "True"}]}
    api.create(object_path("nodes", ""), {"metadata": {"name": "w1", "labels": labels}, "status": ready})
    api.patch(object_path("nodes", "w1"), {"spec": {"taints": None}})
    access = Path(os.environ["KUBECONFIG"])
    content = json.loads(access.read_text())
    del content["clusters"][0]["cluster"]["tls-server-name"]  # kubeadm would copy it into cluster-info
    access.write_text(json.dumps(content))
    for phase in ("upload-config all", "bootstrap-token", "addon all"):
        options = ["--config", str(root / "kubeadm.yaml"), "--kubeconfig", os.environ["KUBECONFIG"]]
        RUNNER.run(["kubeadm", "init", "phase", *phase.split(), *options], timeout=120)
    admins = "kubeadm:cluster-admins"
    RUNNER.run(shlex.split(f"kubectl create clusterrolebinding {admins} --clusterrole cluster-admin --group {admins}"))
    api.create(object_path("namespaces", ""), {"metadata": {"name": "shop"}})
    for name in ("default", "kube-public", SYSTEM, "shop"):
        api.create(object_path("serviceaccounts", "", name), {"metadata": {"name": "default"}})
    cluster = Cluster(api, [settings])
    cluster.pod(SYSTEM, "dns", generateName="coredns-", labels={"k8s-app": "kube-dns", "team": "a"})
    api.patch(f"{object_path('pods', 'dns', SYSTEM)}/status", {"status": ready})
    cluster.pod("shop", "web")
    return cluster


def template(**spec: Any) -> dict[str, Any]:
    return {"spec": {"template": {"spec": spec}}}


def test_a_new_cluster_has_no_finding_and_is_not_changed(cluster: Cluster) -> None:
    before = cluster.api.items(object_path("pods", ""))
    assert not objects.plan(RUNNER, cluster.documents).steps
    assert not [cause for check in CHECKS for cause in cluster.causes(check)]
    assert admission.check(cluster.api)["accepted"] == ["application", "deletion", "system", "test object", "test pod"]
    assert cluster.api.items(object_path("pods", "")) == before


def test_the_api_server_grants_every_listed_default_permission(cluster: Cluster) -> None:
    listed = dict(default_roles.objects())
    for key, item in ((key, item) for key, item in listed.items() if "roleRef" in item):
        for one in rbac.permissions(listed[Key(item["roleRef"]["kind"], item["roleRef"]["name"], key.namespace)]):
            assert rbac.allowed(cluster.api, item["subjects"][0], key.namespace, one), (key, one)


@pytest.mark.parametrize(
    ("name", "change", "difference"),
    [
        ("ClusterRoleBinding kubeadm:cluster-admins", None, "does not exist"),
        pytest.param(
            "ClusterRoleBinding kubeadm:node-proxier",
            {"subjects": None},
            "lacks the subject kube-proxy",
            marks=FULL_ONLY,
        ),
        pytest.param("ClusterRole system:coredns", {"rules": None}, "has no rules", marks=FULL_ONLY),
        pytest.param("Role kubeadm:bootstrap-signer-clusterinfo kube-public", None, "does not exist", marks=FULL_ONLY),
        pytest.param("ConfigMap cluster-info kube-public", {"data": None}, "has no kubeconfig", marks=FULL_ONLY),
        pytest.param("ConfigMap kubeadm-config kube-system", None, "does not exist", marks=FULL_ONLY),
        ("ConfigMap kubelet-config kube-system", {"data": {"kubelet": "{\x01"}, "immutable": True}, "invalid kubelet"),
        pytest.param(
            "ConfigMap kube-proxy kube-system",
            {"data": {"kubeconfig.conf": "x"}},
            "invalid kubeconfig.conf",
            marks=FULL_ONLY,
        ),
        pytest.param(
            "ConfigMap coredns kube-system", {"data": {"Corefile": "garbage"}}, "invalid Corefile", marks=FULL_ONLY
        ),
        ("Service kube-dns kube-system", {"spec": {"selector": None}}, "no selector"),
        pytest.param("Service kube-dns kube-system", None, "does not exist", marks=FULL_ONLY),
        pytest.param(
            "Service kubernetes default",
            {"spec": {"ports": [{"name": "https", "port": 1}]}},
            "lacks the port",
            marks=FULL_ONLY,
        ),
        pytest.param(
            "Deployment coredns kube-system", {"spec": {"replicas": 0}}, "replicas 0 instead of 2", marks=FULL_ONLY
        ),
        pytest.param(
            "DaemonSet kube-proxy kube-system", template(nodeSelector={"no": "node"}), "nodeSelector", marks=FULL_ONLY
        ),
        ("DaemonSet kube-proxy kube-system", None, "does not exist"),
    ],
)
def test_a_broken_object_is_named_and_restored(cluster: Cluster, name: str, change: Any, difference: str) -> None:
    key = Key(*name.split())
    before = cluster.api.get(key.path)
    broken = cluster.api.patch(key.path, change, MERGE_PATCH) if change else cluster.api.delete(key.path)
    faults = [one.as_dict() for one in probe.faults(RUNNER, cluster.api)]
    (cause,) = rules_objects.causes(Evidence([], {"job": {"objects": faults}}))
    assert str(key) in cause.what and difference in cause.what
    objects.act(RUNNER, objects.plan(RUNNER, cluster.documents))
    after, fields = cluster.api.get(key.path), ("data", "rules", "subjects", "roleRef", "spec")
    for item in (before, after):
        item.get("spec", {}).get("template", {}).pop("metadata", None)  # it has the time of the last restart
    assert [after.get(one) for one in fields] == [before.get(one) for one in fields]
    if change:
        kept = json.loads(max(Path(paths.BACKUPS).glob(f"objects/{key.kind}_{key.name}*")).read_text())
        assert all(kept.get(one) == broken.get(one) for one in (*fields, "kind", "apiVersion"))


def test_a_default_role_is_left_to_the_api_server(cluster: Cluster) -> None:
    key = Key("ClusterRole", "system:controller:replicaset-controller")
    rules = cluster.api.get(key.path)["rules"]
    cluster.api.patch(key.path, {"rules": rules[:1]})
    planned = objects.plan(RUNNER, [])
    cluster.api.patch(key.path, {"rules": rules})
    assert [step.target for step in planned.steps] == [str(key), "kube-apiserver"]


def test_differences_without_a_symptom_are_kept(cluster: Cluster) -> None:
    api, key = cluster.api, Key("ClusterRoleBinding", "kubeadm:get-nodes")
    api.create(key.collection, {**api.get(key.path), "metadata": {"name": "renamed"}})
    api.delete(key.path)
    api.patch(Key("ConfigMap", "coredns", SYSTEM).path, {"data": {"Corefile": ". { # {\n kubernetes x\n log\n}"}})
    api.patch(Key("Deployment", "coredns", SYSTEM).path, template(containers=[{"name": "coredns", "image": "m/dns"}]))
    assert not probe.faults(RUNNER, api)


def test_lost_settings_are_not_taken_from_another_inventory(cluster: Cluster) -> None:
    cluster.api.delete(probe.KUBEADM_CONFIG.path)
    (refusal,) = objects.plan(RUNNER, [{**cluster.documents[0], "networking": {}}]).refusals
    objects.act(RUNNER, objects.plan(RUNNER, cluster.documents))
    assert refusal.variable == "kubeops_service_subnet"


def policy(api: ApiClient, name: str, expression: str, operation: str = "CREATE", parameter: str = "") -> None:
    rule = {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": [operation]}
    spec = {"matchConstraints": {"resourceRules": [rule]}, "validations": [{"expression": expression}]}
    binding = {"policyName": name, "validationActions": ["Deny"]}
    if parameter:
        spec["paramKind"] = {"apiVersion": "v1", "kind": parameter}
        binding["paramRef"] = {"name": "gone", "namespace": "default", "parameterNotFoundAction": "Deny"}
    api.create(api_service.POLICIES, {"metadata": {"name": name}, "spec": spec})
    api.create(api_service.BINDINGS, {"metadata": {"name": name}, "spec": binding})


@pytest.mark.parametrize(
    "options",
    [
        ("no-parameter", "true", "CREATE", "ConfigMap"),
        ("only-system", "request.namespace == 'kube-system'"),
        ("no-deletion", "false", "DELETE"),
    ],
    ids=lambda options: options[0],
)
def test_a_policy_that_blocks_pods(cluster: Cluster, options: tuple[str, ...]) -> None:
    policy(cluster.api, *options)
    cause = cluster.cause("admission")
    assert options[0] in cause.what
    run(cause.fix.command)
    # Only a policy that cannot work is removed.
    assert bool(cluster.api.delete(f"{api_service.BINDINGS}/{options[0]}")) == (options[0] != "no-parameter")
    assert clock.until(lambda: not cluster.causes("admission"), 30, 0.2)


def test_a_policy_that_running_pods_meet_is_no_finding(cluster: Cluster) -> None:
    policy(cluster.api, "labels", "has(object.metadata.labels)")
    assert clock.until(lambda: bool(admission.check(cluster.api)["rejections"]), 30, 0.2)
    assert not cluster.causes("admission")
    cluster.api.delete(f"{api_service.BINDINGS}/labels")
    assert clock.until(lambda: not admission.check(cluster.api)["rejections"], 30, 0.2)


def test_a_quota_counts_only_if_it_blocks_more_than_one_application(cluster: Cluster) -> None:
    for namespace in ("shop", SYSTEM):
        assert not cluster.causes("admission")
        body = {"metadata": {"name": "none"}, "spec": {"hard": {"pods": "0"}}}
        cluster.api.create(object_path("resourcequotas", "", namespace), body)
        status = {"status": {**body["spec"], "used": {"pods": "1"}}}
        cluster.api.patch(f"{object_path('resourcequotas', 'none', namespace)}/status", status)
    run(cluster.cause("admission").fix.command)
    assert all(cluster.api.delete(object_path("resourcequotas", "none", name)) for name in ("shop", SYSTEM))
    assert clock.until(lambda: not admission.check(cluster.api)["rejections"], 30, 0.2)


@pytest.mark.parametrize(
    ("check", "path", "change"),
    [
        ("admission", f"namespaces/{SYSTEM}", {"metadata": {"labels": {admission.ENFORCE: "restricted"}}}),
        ("scheduling", "nodes/w1", {"spec": {"unschedulable": True}}),
    ],
)
def test_the_undo_brings_the_outage_back(cluster: Cluster, check: str, path: str, change: Any) -> None:
    cluster.api.patch(f"/api/v1/{path}", change)
    fix = cluster.cause(check).fix
    cluster.ends(check, fix.command)
    run(fix.undo)
    assert cluster.cause(check).fix == fix
    cluster.ends(check, fix.command)


def test_a_taint_on_every_node_is_named_but_stays(cluster: Cluster) -> None:
    path = object_path("nodes", "w1")
    cluster.api.patch(path, {"spec": {"taints": [{"key": "a", "effect": "NoSchedule"}]}})
    run(cluster.cause("scheduling").fix.command)
    assert "taint a" in cluster.cause("scheduling").evidence[0]
    cluster.api.patch(path, {"spec": {"taints": None}})


def test_a_finalizer_on_pods_of_several_applications(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pod_checks, "STUCK_SECONDS", 0)
    for name in ("one", "two"):
        assert not cluster.causes("deletion")
        cluster.api.delete(cluster.pod("default", name, finalizers=["example.com/gone"]))
    run(cluster.cause("deletion").fix.command)
    for name in ("one", "two"):  # they still exist, because nothing proves that their controller is gone
        assert cluster.api.patch(object_path("pods", name, "default"), {"metadata": {"finalizers": None}}, MERGE_PATCH)
    assert not cluster.causes("deletion")


def test_a_lease_that_never_expires(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(controllers, "RENEWAL_SECONDS", 0)
    lease = {"metadata": {"name": "kube-scheduler"}, "spec": {"holderIdentity": "x", "leaseDurationSeconds": 10**6}}
    cluster.api.create(object_path("leases", "", SYSTEM, controllers.COORDINATION), lease)
    cluster.ends("leases", cluster.cause("leases").fix.command)


def test_a_deployment_that_no_controller_handles(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(controllers, "IGNORED_SECONDS", 0)
    assert "Deployment kube-system/coredns" in cluster.causes("ignored")[0].evidence[0]


def test_objects_that_cannot_be_converted(cluster: Cluster) -> None:
    path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
    old = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    spec = {"group": "a.test", "scope": "Cluster", "names": {"plural": "things", "kind": "Thing"}, "versions": [old]}
    cluster.api.create(path, {"metadata": {"name": "things.a.test"}, "spec": spec})
    thing = {"apiVersion": "a.test/v1", "kind": "Thing", "metadata": {"name": "one"}}
    assert clock.until(lambda: bool(cluster.api.create("/apis/a.test/v1/things", thing)), 30, 0.2)
    hook = {"conversionReviewVersions": ["v1"], "clientConfig": {"service": {"namespace": "shop", "name": "gone"}}}
    versions = [old, {**old, "name": "v2", "storage": False}]
    change = {"spec": {"versions": versions, "conversion": {"strategy": "Webhook", "webhook": hook}}}
    cluster.api.patch(f"{path}/things.a.test", change, MERGE_PATCH)
    assert "the Service shop/gone does not exist" in cluster.cause("groups").evidence


def test_a_namespace_that_waits_for_a_finalizer(cluster: Cluster, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pod_checks, "STUCK_SECONDS", 0)
    api, path = cluster.api, object_path("namespaces", "old")
    api.create(object_path("namespaces", ""), {"metadata": {"name": "old"}})
    for name in ("a", "b"):
        api.create(f"{path}/configmaps", {"metadata": {"name": name, "finalizers": ["a.test/x"]}})
    api.delete(f"{path}/configmaps")
    api.delete(path)
    messages = {"A": "configmaps. has 2 resource instances", "B": "a.test/x in 2 resource instances"}
    conditions = [{"type": name, "status": "True", "message": text} for name, text in messages.items()]
    api.patch(f"{path}/status", {"status": {"conditions": conditions}})
    run(cluster.cause("namespaces").fix.command)
    assert len(api.items(f"{path}/configmaps")) == 2  # nothing proves that their controller is gone


@FULL_ONLY
@pytest.mark.parametrize("response", [{"type": "Reject"}, {"type": "Queue", "queuing": {"queues": 1, "handSize": 1}}])
def test_a_flow_schema_that_starves_a_controller(cluster: Cluster, response: dict[str, Any]) -> None:
    name = response["type"].lower()
    limited = {"nominalConcurrencyShares": 0, "borrowingLimitPercent": 0, "limitResponse": response}
    level = {"metadata": {"name": name}, "spec": {"type": "Limited", "limited": limited}}
    cluster.api.create(flow_control.SCHEMAS.replace("flowschemas", "prioritylevelconfigurations"), level)
    assert not cluster.causes("flow_control")
    rule = {
        "subjects": [
            {"kind": "ServiceAccount", "serviceAccount": {"namespace": SYSTEM, "name": "replicaset-controller"}}
        ],
        "resourceRules": [{"verbs": ["create"], "apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"]}],
    }
    spec = {"matchingPrecedence": 50, "priorityLevelConfiguration": {"name": name}, "rules": [rule]}
    cluster.api.create(flow_control.SCHEMAS, {"metadata": {"name": name}, "spec": spec})
    if name == "reject":  # such a level still serves one request at a time
        assert not clock.until(lambda: bool(cluster.causes("flow_control")), 3, 0.2)
        return
    cause = cluster.cause("flow_control")
    assert cause.what.endswith(f"{name} starves replicaset-controller")
    cluster.ends("flow_control", cause.fix.command)
    run(cause.fix.undo)
    cluster.ends("flow_control", cluster.cause("flow_control").fix.command)


def test_workloads_that_lack_pods_are_named_with_the_reason(cluster: Cluster) -> None:
    api, long_ago = cluster.api, "2020-01-01T00:00:00Z"
    api.create(object_path("namespaces", ""), {"metadata": {"name": "limited"}})
    api.create(object_path("serviceaccounts", "", "limited"), {"metadata": {"name": "default"}})
    limits = [{"type": "Container", "defaultRequest": {"cpu": "900"}}]
    api.create(object_path("limitranges", "", "limited"), {"metadata": {"name": "big"}, "spec": {"limits": limits}})
    for name, since in (("old", long_ago), ("new", f"{clock.now():%Y-%m-%dT%H:%M:%SZ}")):
        state = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "Insufficient cpu"}
        status = {"phase": "Pending", "conditions": [{**state, "lastTransitionTime": since}]}
        api.patch(f"{cluster.pod('limited', name)}/status", {"status": status})
    run(Command("kubectl", ("-n limited create deployment web --image=app",)))
    failure = {"type": "ReplicaFailure", "status": "True", "message": "exceeded quota", "lastTransitionTime": long_ago}
    api.patch(
        f"{object_path('deployments', 'web', 'limited', 'apps/v1')}/status", {"status": {"conditions": [failure]}}
    )
    web, old = rules_pods.lacking(Evidence([], {"lacking": lacking_pods.collect(api)}))
    assert ("Deployment limited/web" in web.what, web.evidence) == (True, ("controller: exceeded quota",))
    assert ("limited/old" in old.what, old.evidence[0]) == (True, "scheduler: Insufficient cpu")
    assert "LimitRange" in old.fix.text
    run(old.fix.command)
    run(Command("kubectl", ("-n limited delete pods,deployments --all --wait=false",)))


@FULL_ONLY
@pytest.mark.parametrize(("idle_seconds", "cuts"), [(1, True), (60, False)])
def test_a_load_balancer_that_cuts_watches(cluster: Cluster, idle_seconds: int, cuts: bool) -> None:
    def relay(listener: socket.socket) -> None:
        while True:
            client, port = listener.accept()[0], int(cluster.api.url.rpartition(":")[2])
            with client, socket.create_connection((api_server.LOOPBACK, port)) as server, suppress(OSError):
                while ready := select.select([client, server], [], [], idle_seconds)[0]:
                    if not (data := ready[0].recv(65536)):
                        break
                    (server if ready[0] is client else client).sendall(data)

    listener = socket.create_server((api_server.LOOPBACK, 0))
    threading.Thread(target=relay, args=(listener,), daemon=True).start()
    assert bool(watches.cut(cluster.api, f"{api_server.LOOPBACK}:{listener.getsockname()[1]}")) == cuts


def test_tokens_and_kubelets_are_tested_through_each_api_server(cluster: Cluster) -> None:
    annotations = {api_servers.ENDPOINT: cluster.api.url.partition("//")[2]}
    metadata = {"name": "api", "labels": {"tier": "control-plane"}, "annotations": annotations}
    spec = {"nodeName": "cp1", "containers": [{"name": "api", "image": "api"}]}
    cluster.api.create(object_path("pods", "", SYSTEM), {"metadata": metadata, "spec": spec})
    assert api_servers.tokens(cluster.api) == {"tested": 1, "failures": []}
    (failure,) = api_servers.kubelets(cluster.api)["failures"]
    assert failure["node"] == "w1" and "no preferred addresses" in failure["error"]
