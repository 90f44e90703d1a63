# SPDX-License-Identifier: GPL-3.0-or-later
"""The NetworkPolicy controller's objects in a real API server."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.kubectl import Kubectl
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.objects import as_list
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import network_policies, pod_network
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import policies, policy_manifest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import BUNDLE, FULL_ONLY

pytestmark = FULL_ONLY
DEFAULTS = {name: option.get("default") for name, option in network_policies.OPTIONS.items()}
POD = "/api/v1/namespaces/kube-system/pods/controller"


@pytest.fixture
def server(tmp_path: Path) -> Iterator[tuple[ApiClient, Kubectl]]:
    with api_server.running(tmp_path) as session:
        kubectl = str(max(BUNDLE.glob("kubernetes/*/amd64/kubectl")))
        module: Any = SimpleNamespace(get_bin_path=lambda *_arguments, **_options: kubectl, no_log_values=set())
        api = ApiClient(session.url, str(tmp_path / CA), str(tmp_path / IDENTITY), 60)
        yield api, Kubectl(Runner(module), str(session.kubeconfig()))


def test_the_controller_follows_the_variable_and_the_age_of_the_cluster(server: tuple[ApiClient, Kubectl]) -> None:
    api, kubectl = server

    def run(state: str, check_mode: bool = False) -> list[str]:
        call: Any = SimpleNamespace(params={**DEFAULTS, "state": state}, check_mode=check_mode)
        return [f"{step.action}: {step.reason}" for step in network_policies.ensure(call, api, kubectl).steps]

    assert len(run("auto", check_mode=True)) == 4 and not policies.is_installed(api)
    assert len(run("auto")) == 4
    node = {"metadata": {"name": "w1", "annotations": {"flannel.alpha.coreos.com/backend-type": "vxlan"}}}
    api.create(policies.NODES, node)
    assert run("auto") == []
    api.delete(policies.DAEMON_SET)
    assert run("auto") == ["create: it does not exist"]

    ready = {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
    api.patch(f"{policies.NODES}/w1/status", ready, MERGE_PATCH)
    assert policies.observe(api)["down"] == {"w1": "it has no pod there"}
    template = policy_manifest.objects()[-1]["spec"]["template"]
    pod = {"metadata": {**template["metadata"], "name": "controller"}, "spec": {**template["spec"], "nodeName": "w1"}}
    api.create(POD.rpartition("/")[0], pod)
    assert list(policies.observe(api)["down"]) == ["w1"]
    api.patch(f"{POD}/status", ready, MERGE_PATCH)
    assert policies.observe(api)["down"] == {}
    with pytest.raises(Refusal, match="w1"):
        run("absent")
    api.delete(f"{POD}?gracePeriodSeconds=0")

    deny = {"metadata": {"name": "deny"}, "spec": {"podSelector": {}}}
    api.create("/apis/networking.k8s.io/v1/namespaces/default/networkpolicies", deny)
    assert run("absent")[-1] == "ignore: they no longer apply in these namespaces: default"
    assert not kubectl.live(policy_manifest.objects())
    assert run("absent") == run("auto") == []
    assert run("present")[-1] == "enforce: they begin to apply in these namespaces: default"


def test_flannel_waits_only_for_an_installed_controller(
    server: tuple[ApiClient, Kubectl], monkeypatch: pytest.MonkeyPatch
) -> None:
    api, kubectl = server
    monkeypatch.setattr(pod_network, "admin", lambda: nullcontext(api))
    monkeypatch.setattr(pod_network, "ready_url", str)
    monkeypatch.setattr(pod_network, "Runner", str)
    monkeypatch.setattr(pod_network, "Kubectl", lambda *_arguments, **_options: kubectl)
    labels = {"app": "flannel"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "kube-flannel", "image": "flannel"}]}}
    agents = {
        "apiVersion": "apps/v1",
        "kind": "DaemonSet",
        "metadata": {"name": "kube-flannel-ds", "namespace": "kube-system"},
        "spec": {"selector": {"matchLabels": labels}, "template": template},
    }
    network = {**dict.fromkeys(pod_network.OPTIONS), "plugin": "flannel", "content": as_list([agents])}

    def run(state: str) -> tuple[bool, int]:
        call: Any = SimpleNamespace(params={**DEFAULTS, "state": state}, check_mode=False)
        network_policies.ensure(call, api, kubectl)
        call.params = network
        changed = pod_network.run(call)["changed"]
        live = api.get("/apis/apps/v1/namespaces/kube-system/daemonsets/kube-flannel-ds") or {}
        return changed, len(live["spec"]["template"]["spec"].get("initContainers", ()))

    states = ("absent", "present", "present", "absent")
    assert list(map(run, states)) == [(True, 0), (True, 1), (False, 1), (True, 0)]
