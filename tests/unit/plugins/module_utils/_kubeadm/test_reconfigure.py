# SPDX-License-Identifier: GPL-3.0-or-later
"""What has to be well before something restarts, and what may be replaced while the API server is down."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import drift, encryption, reconfigure
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.config import Node
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.drift import Live
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import kubeadm_reconfigure

RUNNER = Runner(Programs())
ETCD = drift.plan(Generated(manifests={"etcd": "e"}), Live())
API_SERVER = drift.plan(Generated(manifests={"kube-apiserver": "a"}), Live())
KUBELET = drift.plan(Generated(kubelet={"config.yaml": "k"}), Live())
CONFIG_MAP = drift.plan(Generated(config_maps={"kubelet-config": {"kubelet": "k"}}), Live())


@pytest.mark.parametrize(
    ("planned", "names"), [(ETCD, ["etcd"]), (API_SERVER, ["kube-apiserver"]), (KUBELET, ["kubelet"]), (CONFIG_MAP, [])]
)
def test_what_a_plan_restarts(planned: Plan, names: list[str]) -> None:
    assert reconfigure.restarted(planned) == names


@pytest.mark.parametrize(
    ("etcd_healthy", "kubelet_healthy", "wanted", "steps"),
    [
        pytest.param(True, True, "new", ["kube-apiserver.yaml"], id="only the API server is down"),
        pytest.param(False, True, "new", ["etcd.yaml", "kube-apiserver.yaml"], id="etcd too"),
        pytest.param(True, False, "new", ["kube-apiserver.yaml", "config.yaml"], id="the kubelet too"),
        pytest.param(False, False, "old", [], id="all as wanted: another reason"),
    ],
)
def test_revival_replaces_only_what_is_down_and_differs(
    etcd_healthy: bool,
    kubelet_healthy: bool,
    wanted: str,
    steps: list[str],
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    names = {name: f"{name}.yaml" for name in ("etcd", "kube-apiserver", "kube-controller-manager")}
    for file in (*names.values(), "config.yaml"):
        (tmp_path / file).write_text("old\n")
    generated = Generated(manifests=dict.fromkeys(names, f"{wanted}\n"), kubelet={"config.yaml": f"{wanted}\n"})
    monkeypatch.setattr(reconfigure.paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(reconfigure.paths, "KUBELET", str(tmp_path))
    monkeypatch.setattr(reconfigure.generate, "without_api", lambda _runner, _documents: generated)
    monkeypatch.setattr(reconfigure.local_health, "healthy", {"etcd": etcd_healthy, "kubelet": kubelet_healthy}.get)
    planned = reconfigure.plan_revival(RUNNER, [])
    assert [Path(step.target).name for step in planned.steps] == steps


def test_revival_does_not_turn_to_another_etcd(monkeypatch: pytest.MonkeyPatch) -> None:
    def manifests(etcd: str) -> dict[str, str]:
        return {"kube-apiserver": f"    - --etcd-servers=https://{etcd}:2379\n", "etcd": ""}

    generated = Generated(manifests=manifests("192.0.2.31"))
    monkeypatch.setattr(reconfigure.generate, "without_api", lambda _runner, _documents: generated)
    monkeypatch.setattr(reconfigure, "_own_files", lambda: Live(manifests=manifests("127.0.0.1")))
    with pytest.raises(Refusal, match="kubeops_external_etcd"):
        reconfigure.plan_revival(RUNNER, [])


def test_encryption_for_audits_is_the_same_document() -> None:
    key = {"secretbox:key1": "4OHi+/==", "identity": ""}
    audited = encryption.render(key, audited=True)
    assert yaml.safe_load(audited) == json.loads(encryption.render(key))
    assert audited.partition("providers:\n")[2].split()[:2] == ["-", "secretbox:"]


def test_encryption_needs_its_file(tmp_path: Path) -> None:
    path = tmp_path / "encryption.json"
    with pytest.raises(Refusal, match="kubeops_encryption_at_rest") as refused:
        encryption.require(str(path))
    assert refused.value.rule == "encryption_file_missing"
    path.write_text(encryption.render({"identity": ""}))
    encryption.require(str(path))


@pytest.mark.parametrize(("there", "wanted"), [(True, "run/c.sock"), (False, "var/run/c.sock")])
def test_a_socket_keeps_the_name_that_its_kubelet_has(
    there: bool, wanted: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """One that is not there is a mistake, and is corrected."""
    (tmp_path / "run").mkdir()
    if there:
        (tmp_path / "run" / "c.sock").touch()
    config = tmp_path / "config.yaml"
    config.write_text(f"containerRuntimeEndpoint: unix://{tmp_path}/run/c.sock\n")
    monkeypatch.setattr(paths, "KUBELET_CONFIG", str(config))
    node = kubeadm_reconfigure.with_own_socket(Node("w1", "192.0.2.1", cri_socket=f"unix://{tmp_path}/var/run/c.sock"))
    assert node.cri_socket == f"unix://{tmp_path}/{wanted}"
