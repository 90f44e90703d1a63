# SPDX-License-Identifier: GPL-3.0-or-later
"""A pod network and a kube-proxy that someone else has set up or edited, in a real API server."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import nullcontext
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import AS_KUBEADM, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import drift, reconfigure
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import unmanaged_network
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import FULL_ONLY

pytestmark = FULL_ONLY
SYSTEM = "kube-system"


@pytest.fixture(scope="module")
def api(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ApiClient]:
    directory = tmp_path_factory.mktemp("api")
    with api_server.running(directory) as session:
        yield ApiClient(f"https://{api_server.LOOPBACK}:{session.port}", str(directory / CA), str(directory / IDENTITY))


def workload(name: str, config: str, data: dict[str, str], namespace: str = SYSTEM) -> list[dict[str, Any]]:
    pod = {
        "containers": [{"name": name, "image": "example.test/a", "args": ["--ip-masq"]}],
        "volumes": [{"name": "config", "configMap": {"name": config}}],
    }
    spec = {"selector": {"matchLabels": {"a": "b"}}, "template": {"metadata": {"labels": {"a": "b"}}, "spec": pod}}
    return [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": config, "namespace": namespace}, "data": data},
        {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "metadata": {"name": name, "namespace": namespace},
            "spec": spec,
        },
    ]


def create(api: ApiClient, items: list[dict[str, Any]], query: str) -> None:
    api.create(object_path("configmaps", "", SYSTEM) + query, items[0])
    api.create(object_path("daemonsets", "", SYSTEM, "apps/v1") + query, items[1])


def flannel(backend: str, namespace: str = SYSTEM) -> list[dict[str, Any]]:
    data = {"net-conf.json": json.dumps({"Network": "10.244.0.0/16", "Backend": {"Type": backend}})}
    return workload("kube-flannel-ds", "kube-flannel-cfg", data, namespace)


def test_a_manifest_neither_doubles_nor_weakens_flannel(api: ApiClient) -> None:
    def check(items: list[dict[str, Any]], *, accepted: bool = False) -> None:
        unmanaged_network.require_replaceable(api, items, "kubeops", accepted=accepted)

    check(flannel("vxlan"))
    create(api, flannel("wireguard"), "?fieldManager=kubectl")
    with pytest.raises(Refusal, match=r"backend\.type=wireguard.*no longer be encrypted"):
        check(flannel("vxlan"))
    with pytest.raises(Refusal, match=r"second flannel.*kube-system/kube-flannel-ds"):
        check(flannel("wireguard", "kube-flannel"), accepted=True)
    check(flannel("vxlan"), accepted=True)
    check(flannel("wireguard"))


def test_new_settings_leave_kube_proxys_edits(api: ApiClient, monkeypatch: pytest.MonkeyPatch) -> None:
    old, new = ({"config.conf": f"mode: {mode}\n"} for mode in ("iptables", "nftables"))
    create(api, workload("kube-proxy", "kube-proxy", {**old, "other": "stays"}), AS_KUBEADM)
    monkeypatch.setattr(reconfigure, "admin", lambda: nullcontext(api))
    steps = drift.plan(Generated(config_maps={"kube-proxy": new}), drift.Live(config_maps={"kube-proxy": old})).steps
    assert not reconfigure._update_edited_kube_proxy(steps)
    edit = {"spec": {"template": {"spec": {"nodeSelector": {"proxy": "yes"}}}}}
    api.patch(f"{reconfigure.KUBE_PROXY}?fieldManager=kubectl-edit", edit)

    reconfigure._config_maps(None, steps, [])  # type: ignore[arg-type]  # kubeadm must not run

    template = (api.get(reconfigure.KUBE_PROXY) or {})["spec"]["template"]
    assert template["spec"]["nodeSelector"] == {"proxy": "yes"}
    assert reconfigure.KUBE_PROXY_ANNOTATION in template["metadata"]["annotations"]
    assert reconfigure.config_map_data(api, "kube-proxy") == {**new, "other": "stays"}
