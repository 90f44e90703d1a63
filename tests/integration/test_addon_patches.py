# SPDX-License-Identifier: GPL-3.0-or-later
"""Changed patches for CoreDNS, with the manifests that the bundle's kubeadm prints. The API only stores an object."""

from __future__ import annotations

import os
from copy import deepcopy
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import mappings, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import addon_patches, addons, config
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.integration.test_kubeadm_documents import ADDRESS, PROGRAMS, SOCKET

pytestmark = pytest.mark.skipif(not PROGRAMS, reason="the bundle has no kubeadm")

LIMIT = "spec: {template: {spec: {containers: [{name: coredns, resources: {limits: {memory: %s}}}]}}}"
SMALL, LARGE, UNLIMITED = LIMIT % "200Mi", LIMIT % "300Mi", LIMIT % "null"


class Api:
    """A Deployment that was scaled to five replicas, and whose next rollout never ends."""

    def __init__(self, item: dict[str, Any]) -> None:
        status = {"updatedReplicas": 5, "readyReplicas": 5}
        self.item = mappings.merge(item, {"spec": {"replicas": 5}, "status": status})

    def get(self, _path: str) -> dict[str, Any]:
        return mappings.merge(self.item, {"metadata": {"managedFields": [{"manager": "kubeadm"}]}})

    def send(self, _method: str, path: str, item: dict[str, Any]) -> dict[str, Any]:
        self.item = self.item if "dryRun" in path else item
        return deepcopy(item)


@pytest.fixture
def runner(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Runner:
    monkeypatch.setenv("PATH", str(PROGRAMS[-1].parent), prepend=os.pathsep)
    monkeypatch.setattr(paths, "RUN", str(tmp_path))
    monkeypatch.setattr(addon_patches.clock, "until", lambda condition, _seconds: condition())
    return Runner(Programs())


def on_node(source: Path, patch: str, *, marked: bool = True) -> tuple[Any, Any]:
    """The patch files, and kubeadm's documents."""
    source.mkdir()
    if patch:
        (source / "corednsdeployment.yaml").write_text(patch)
    peers = {"cp1": {}, "cp2": {} if marked else {"kubeops_patches": "/other"}}
    given = {"inventory_hostname": "cp1", "groups": {"control_plane": list(peers)}, "hostvars": peers}
    files = control_plane.patches(Host({**given, "kubeops_patches": source}), str(source))
    for one in files:
        Path(one["path"]).parent.mkdir(exist_ok=True)
        Path(one["path"]).write_text(one["content"])
    node = config.Node("cp1", ADDRESS, cri_socket=SOCKET, patches=control_plane.patches_directory(files))
    return files, config.init_documents(config.Cluster(version=PROGRAMS[-1].parents[1].name), node)


@pytest.mark.parametrize(
    ("old", "marked", "new", "after"),
    [
        ("", True, "", ""),
        (SMALL, True, SMALL, ""),
        (SMALL, False, SMALL, ""),
        (SMALL, False, LARGE, "300Mi"),
        (SMALL, True, LARGE, '"replicas": 5'),
        (SMALL, True, "", "170Mi"),
        ("", True, UNLIMITED, '"limits": {}'),
        ("", True, "spec: {replicas: 3}", '"replicas": 3'),
    ],
)
def test_drift(runner: Runner, tmp_path: Path, old: str, marked: bool, new: str, after: str) -> None:
    api: Any = Api(addons.printed(runner, "coredns", on_node(tmp_path / "old", old, marked=marked)[1])["Deployment"])
    wanted, before = on_node(tmp_path / "new", new), api.item["spec"]
    planned = addon_patches.plan(runner, api, ["coredns"], *wanted)
    assert planned.changed == bool(after)
    for step in planned.steps:
        assert after in planned.diffs[0]["after"]
        with pytest.raises(KubeopsError, match="was rolled back"):
            addon_patches.apply(api, step)
        assert api.item["spec"] == before
        api.item = step.data["wanted"]
        assert not addon_patches.plan(runner, api, ["coredns"], *wanted).changed
