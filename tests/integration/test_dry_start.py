# SPDX-License-Identifier: GPL-3.0-or-later
"""The bundle's kubelet and etcd judge settings, and its kubeadm merges a pool's. They need no node and no cluster."""

from __future__ import annotations

import json
import os
from contextlib import nullcontext
from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import config, dry_start, staged_patches
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.kubelet_settings import Settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.patch_files import patch_files

from tests.e2e.cluster import FULL_ONLY
from tests.integration.test_kubeadm_documents import ADDRESS, ARCHITECTURE, BUNDLE, PROGRAMS, SOCKET, VERSIONS, Kubeadm

pytestmark = pytest.mark.skipif(not PROGRAMS or os.geteuid() != 0, reason=f"needs root, and Kubernetes in {BUNDLE}")

HEAD = "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\nfailCgroupV1: false\n"
ETCD = sorted(BUNDLE.glob(f"tools/etcd/*/{ARCHITECTURE}/etcd"))
RUNNER = Runner(Programs())


@pytest.fixture(params=VERSIONS, ids=lambda path: path.parents[1].name)
def installed(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("PATH", str(request.param.parent), prepend=os.pathsep)
    monkeypatch.setattr(paths, "RUN", str(tmp_path))
    return Path(request.param)


@pytest.mark.usefixtures("installed")
@pytest.mark.parametrize(
    ("new", "reason"),
    [
        (Settings(f"{HEAD}maxPods: -5"), r"-5 must not be a negative number\. Fix"),
        (Settings(HEAD + "featureGates: {Nope: true}"), "unrecognized feature gate: Nope"),
        (Settings(HEAD + "logging: {format: json}\ntlsCipherSuites: [x]"), "Cipher suite x not supported"),
        (Settings(HEAD, ["--no-such-flag"]), "unknown flag: --no-such-flag"),
    ],
)
def test_the_kubelet_rejects(new: Settings, reason: str) -> None:
    with pytest.raises(Refusal, match=reason):
        dry_start.kubelet(RUNNER, Settings(HEAD), new)


@pytest.mark.usefixtures("installed")
def test_the_kubelet_accepts_and_writes_nothing(tmp_path: Path) -> None:
    flags = ["--max-pods=5", *(f"--{name}={tmp_path}/{name}" for name in ("cert-dir", "root-dir", "lock-file"))]
    warnings = dry_start.kubelet(RUNNER, Settings(HEAD), Settings(f"{HEAD}maxPods: -5\nnewField: 1", flags))
    assert warnings == ["This version of the kubelet ignores the field newField."]
    assert not [*tmp_path.iterdir()]
    broken = Settings(HEAD, ["--no-such-flag"])
    assert dry_start.kubelet(RUNNER, broken, broken) == []


def manifest(*flags: str, image: str = "etcd:1") -> str:
    return json.dumps({"spec": {"containers": [{"name": "etcd", "image": image, "command": ["etcd", *flags]}]}})


@pytest.mark.skipif(not ETCD, reason=f"no etcd in {BUNDLE}")
@pytest.mark.parametrize(
    ("wanted", "reason"),
    [
        (manifest("--heartbeat-interval=300"), "should be at least as 5 times"),
        (manifest("--no-such-flag=1"), "not defined: -no-such-flag"),
        (manifest("--snapshot-count=many"), 'invalid value "many"'),
        (manifest("--data-dir=data", "--log-outputs=log", "--enable-log-rotation=true"), ""),
        (manifest("--no-such-flag=1", image="etcd:2"), ""),
        (manifest("--config-file=missing"), ""),
    ],
)
def test_etcd(wanted: str, reason: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    with pytest.raises(Refusal, match=reason) if reason else nullcontext():
        dry_start.etcd(
            manifest(), wanted, lambda argv: RUNNER.run([str(ETCD[-1]), *argv[1:]], check=False, timeout=20).stderr
        )
    assert not [*tmp_path.iterdir()]


@FULL_ONLY
def test_kubeadm_merges_a_pool_over_the_cluster_and_the_patches(installed: Path, tmp_path: Path) -> None:
    kubeadm, theirs = Kubeadm(installed, tmp_path), tmp_path / "kubeletconfiguration9.yaml"
    theirs.write_text("maxPods: 70\nregistryBurst: 3\n")
    cluster = config.Cluster(kubeadm.version, kubelet={"kubeReserved": {"cpu": "2", "memory": "1Gi"}, "podsPerCore": 9})
    own = {"maxPods": "50", "kubeReserved": {"cpu": 1}, "podsPerCore": None}
    with staged_patches.directory("", patch_files([str(theirs)], "/node", own)) as patches:
        node = config.Node("cp1", ADDRESS, cri_socket=SOCKET, patches=patches)
        made = kubeadm.init(config.dump(config.init_documents(cluster, node)))
    found = yaml.safe_load(made.kubelet["config.yaml"])
    assert [found.get(name) for name in (*own, "registryBurst")] == [50, {"cpu": "1", "memory": "1Gi"}, None, 3]
    assert "maxPods" not in made.config_maps["kubelet-config"]["kubelet"]
