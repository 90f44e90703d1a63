# SPDX-License-Identifier: GPL-3.0-or-later
"""A real API server and DaemonSet controller decide which Windows nodes get flannel and kube-proxy."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import programs
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import windows_manifest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import cluster
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows import layout

from tests import api_server, role_variables
from tests.e2e.cluster import BUNDLE, FULL_ONLY
from tests.windows.services import IMAGE_BUILDER

pytestmark = FULL_ONLY
MANAGER, NODES = "kube-controller-manager", "/api/v1/nodes"
COMMANDS = {"managed": f"{layout.LOG_RUNNER} --log-file-size=10Mi", "unmanaged": IMAGE_BUILDER}


@pytest.fixture
def api(tmp_path: Path) -> Iterator[ApiClient]:
    with api_server.running(tmp_path, "--disable-admission-plugins=ServiceAccount") as session:
        files = json.loads((BUNDLE / "manifest.json").read_text())["files"]
        image = max((one for one in files if f"/{MANAGER}:" in one["name"]), key=lambda one: one["version"])
        programs.unpack(str(BUNDLE / image["path"]), [MANAGER], str(tmp_path))
        flags = [f"--kubeconfig={session.kubeconfig()}", "--leader-elect=false", "--secure-port=0"]
        with subprocess.Popen(
            [tmp_path / MANAGER, *flags, "--controllers=daemonset"], stderr=subprocess.DEVNULL
        ) as manager:
            yield ApiClient(session.url, str(tmp_path / CA), str(tmp_path / IDENTITY), 60)
            manager.kill()


def host(api: ApiClient) -> Host:
    """A run that has inspected the hosts in COMMANDS, but not the host down."""
    files = dict.fromkeys((layout.KUBELET_CONF, layout.KUBELET_PATCH), "ab")
    hostvars: dict[str, Any] = {"down": {}}
    for name, command in COMMANDS.items():
        facts = {"files": files, "kubelet": {"node": name}, "services": {"kubelet": {"path": command}}}
        hostvars[name] = {"ansible_facts": {observed.FACT: observed.stamped({"windows": facts})}}
    nodes = windows_manifest.windows_nodes(api.items(NODES), api.items(windows_manifest.FLANNEL_PODS))
    unrestricted = windows_manifest.unrestricted(api.items("/apis/apps/v1/daemonsets"))
    variables: dict[str, Any] = {
        "groups": {"windows_workers": list(hostvars)},
        "hostvars": hostvars,
        "ansible_play_hosts": list(COMMANDS),
        "kubeops_joining": ["managed"],
        observed.LIVE: {"windows_nodes": nodes, "windows_unrestricted": unrestricted},
    }
    return role_variables.host("cni", **variables)


def daemon_sets(run: Host) -> Iterator[tuple[str, dict[str, Any]]]:
    for item in json.loads((cluster.windows_pods(run) or {})["content"])["items"]:
        if item["kind"] == "DaemonSet":
            yield f"/apis/apps/v1/namespaces/{item['metadata']['namespace']}/daemonsets", item


def placed(api: ApiClient) -> list[str]:
    """The Node of each pod. Binds new pods as the scheduler does, and removes deleted ones as a kubelet does."""
    nodes = []
    for pod in api.items("/api/v1/pods"):
        metadata = {name: pod["metadata"][name] for name in ("namespace", "name")}
        path = "/api/v1/namespaces/{namespace}/pods/{name}".format(**metadata)
        nodes.append(pod["spec"].get("nodeName", ""))
        if "deletionTimestamp" in pod["metadata"]:
            api.delete(f"{path}?gracePeriodSeconds=0")
        elif not nodes[-1]:
            required = pod["spec"]["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"]
            (node,) = required["nodeSelectorTerms"][0]["matchFields"][0]["values"]
            api.create(f"{path}/binding", {"metadata": metadata, "target": {"name": node}})
    return sorted(nodes)


def register(api: ApiClient, *names: str) -> None:
    for name in names:
        api.create(NODES, {"metadata": {"name": name, "labels": windows_manifest.ONLY_WINDOWS}})


def test_pods_change_only_for_unmanaged_nodes_and_a_managed_node_that_is_down_keeps_them(api: ApiClient) -> None:
    register(api, "managed", "down")
    before = host(api)
    api.create("/api/v1/namespaces", {"metadata": {"name": "kube-flannel"}})
    for path, item in daemon_sets(before):
        del item["spec"]["template"]["spec"]["affinity"]  # as release 1.1 applied them
        api.create(path, item)
    assert clock.until(lambda: placed(api) == ["down", "down", "managed", "managed"], 60, 0.2), placed(api)
    for path, item in daemon_sets(host(api)):
        api.patch(f"{path}/{item['metadata']['name']}", item, MERGE_PATCH)
        assert [one["metadata"]["generation"] for one in api.items(path)] == [1]

    register(api, "unmanaged", "unlisted")
    assert clock.until(lambda: placed(api) == sorted([*COMMANDS, "down", "unlisted"] * 2), 60, 0.2), placed(api)
    run = host(api)
    for name, wanted in (cluster.metadata(run) or {})["nodes"].items():
        api.patch(f"{NODES}/{name}", {"metadata": {"labels": wanted["labels"]}}, MERGE_PATCH)
    for path, item in daemon_sets(run):
        api.patch(f"{path}/{item['metadata']['name']}", item, MERGE_PATCH)
    assert clock.until(lambda: placed(api) == ["down", "down", "managed", "managed"], 60, 0.2), placed(api)
    assert list(daemon_sets(host(api))) == list(daemon_sets(run))
