# SPDX-License-Identifier: GPL-3.0-or-later
"""What has to be well before something restarts, and what may be replaced while the API server is down."""

from __future__ import annotations

import json
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan, Step
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway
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


def etcd_manifest(tag: str, flag: str = "--name=cp1") -> str:
    return f"    - {flag}\n    image: registry.k8s.io/etcd:{tag}\n"


@pytest.mark.parametrize(
    ("members", "cluster", "wanted", "rule"),
    [
        ("3.6.11 3.6.11 3.6.12", "3.6.0", etcd_manifest("3.7.1-0"), ""),
        pytest.param("3.6.11 3.7.1 3.7.1", "3.6.0", etcd_manifest("3.7.1-0"), "", id="the last member"),
        pytest.param("3.7.1 3.6.11 3.6.11", "3.6.0", etcd_manifest("3.6.11-0"), "", id="back before the last member"),
        pytest.param("3.6.8 3.6.8 3.6.8", "3.6.0", etcd_manifest("3.6.5-0"), "", id="an older patch"),
        pytest.param("3.6.8 3.6.8 3.6.8", "3.6.0", etcd_manifest("custom"), "", id="a tag without a version"),
        ("3.6.11 3.6.5 3.6.11", "3.6.0", etcd_manifest("3.7.1-0"), "etcd_floor"),
        ("3.5.32 3.5.32 3.5.32", "3.5.0", etcd_manifest("3.7.1-0"), "etcd_one_minor_at_a_time"),
        ("3.7.1 3.7.1 3.7.1", "3.7.0", etcd_manifest("3.6.11-0"), "etcd_downgrade"),
        ("3.6.11", "3.6.0", etcd_manifest("3.7.1-0", "--experimental-memory-mlock"), "etcd_experimental_flags"),
    ],
)
def test_another_minor_version_of_stacked_etcd(
    members: str, cluster: str, wanted: str, rule: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    running = {f"https://cp{number}": version for number, version in enumerate(members.split(), 1)}
    listed = [{"ID": str(at), "name": url[-3:], "clientURLs": [url]} for at, url in enumerate(running, 1)]

    def post(gateway: Gateway, _path: str) -> dict[str, object]:
        return {"members": listed, "version": running[gateway.url], "header": {"member_id": gateway.url[-1]}}

    monkeypatch.setattr(Gateway, "_post", post)
    monkeypatch.setattr(Gateway, "cluster_version", lambda _gateway: cluster)
    monkeypatch.setattr(kubeadm_reconfigure.own_etcd, "local_etcd", lambda: Gateway("https://cp1", "", "", ""))
    with pytest.raises(Refusal, match=rf"{rule} \(variable kubeops_") if rule else nullcontext():
        kubeadm_reconfigure.require_safe_etcd_version(etcd_manifest(f"{running['https://cp1']}-0"), wanted)


def test_etcd_keeps_running_if_its_new_image_cannot_be_pulled(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def pull(image: str) -> None:
        raise KubeopsError(f"{image}: not found")

    old = etcd_manifest("3.6.5-0")
    (tmp_path / "etcd.yaml").write_text(old)
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    runtime = SimpleNamespace(image_id=lambda _image: "", pull_image=pull)
    monkeypatch.setattr(reconfigure.containers.cri, "local", lambda: runtime)
    step = Step(drift.MANIFEST, str(tmp_path / "etcd.yaml"), "", {"name": "etcd", "text": etcd_manifest("3.6.11")})
    with pytest.raises(KubeopsError, match=r"etcd:3\.6\.11 is not on this node"):
        reconfigure.act(RUNNER, Plan((step,)), [], "")
    assert (tmp_path / "etcd.yaml").read_text() == old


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
