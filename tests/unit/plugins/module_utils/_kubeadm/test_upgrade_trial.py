# SPDX-License-Identifier: GPL-3.0-or-later
"""Manifests of a trial and of etcd's intermediate patch, from those that kubeadm has generated."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import snapshot_store
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import upgrade_trial
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import (
    cluster_configuration,
    drift,
    generate,
    upgrade,
    upgrade_act,
    upgrade_manifests,
)

FIXTURES = Path(__file__).parents[3] / "fixtures" / "kubeadm"
MANIFESTS = {name: (FIXTURES / "1.33.4" / f"{name}.yaml").read_text() for name in ("kube-apiserver", "kube-scheduler")}
SERVER, ETCD = MANIFESTS["kube-apiserver"], (FIXTURES / "1.36.3" / "etcd.yaml").read_text()


@pytest.mark.parametrize("name", MANIFESTS)
@pytest.mark.parametrize(("target", "flags"), [("v1.34.3", ["--emulated-version=1.33"]), ("v1.33.13", [])])
def test_a_trial_changes_only_the_image_a_label_and_a_flag(name: str, target: str, flags: list[str]) -> None:
    text = upgrade_trial.started(MANIFESTS[name], name, target)
    wanted = yaml.safe_load(MANIFESTS[name])
    wanted["metadata"]["labels"][upgrade_trial.LABEL] = "v1.33.4"
    wanted["spec"]["containers"][0]["image"] = f"registry.k8s.io/{name}:{target}"
    wanted["spec"]["containers"][0]["command"][1:1] = flags
    assert yaml.safe_load(text) == wanted
    assert upgrade_trial.previous_of_pod(wanted) == upgrade_trial.previous(text) == "v1.33.4"
    assert upgrade_trial.started(text, name, target) == text
    assert upgrade_trial.rolled_back(text) == MANIFESTS[name]
    assert drift.refuse_trial(text) and not drift.refuse_trial(MANIFESTS[name])


@pytest.mark.parametrize("running", ["v1.33.4", "v1.33.13", "v1.34.3"])
def test_a_snapshot_has_the_version_of_its_data(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, running: str) -> None:
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    (tmp_path / "kube-apiserver.yaml").write_text(upgrade_trial.started(SERVER, "kube-apiserver", running))
    assert snapshot_store.kubernetes_version() == "v1.33.4"


def test_a_rollback_keeps_an_emulated_version_that_the_user_has_set() -> None:
    own = SERVER.replace("    - kube-apiserver\n", "    - kube-apiserver\n    - --emulated-version=1.32\n")
    assert upgrade_trial.rolled_back(own) == own
    with pytest.raises(Refusal, match="already has the flag"):
        upgrade_trial.started(own, "kube-apiserver", "v1.34.3")


@pytest.mark.parametrize(
    ("manifest", "target", "reason"),
    [
        (SERVER, "v1.35.0", r"it has version v1\.33\.4"),
        (SERVER, "v1.33.1", r"it has version v1\.33\.4"),
        (upgrade_trial.started(SERVER, "kube-apiserver", "v1.33.13"), "v1.34.3", r"in a trial of v1\.33\.13"),
        (SERVER.replace(":v1.33.4", ":v1.33.4@sha256:ab"), "v1.34.3", "not selected by a tag"),
        (SERVER.replace("  labels:\n", "  labels: # mine\n"), "v1.34.3", "not formatted as kubeadm"),
    ],
    ids=["two minors", "older", "another trial", "digest", "edited"],
)
def test_a_trial_is_refused(manifest: str, target: str, reason: str) -> None:
    with pytest.raises(Refusal, match=reason):
        upgrade_trial.started(manifest, "kube-apiserver", target)


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A control plane in a trial of 1.34.3, with etcd 3.6.8."""
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    for name, text in MANIFESTS.items():
        (tmp_path / f"{name}.yaml").write_text(upgrade_trial.started(text, name, "v1.34.3"))
    (tmp_path / "etcd.yaml").write_text(ETCD)
    return tmp_path


@pytest.mark.usefixtures("node")
@pytest.mark.parametrize(("api_ready", "first"), [(True, "kube-scheduler"), (False, "kube-apiserver")])
def test_the_order_of_a_rollback(monkeypatch: pytest.MonkeyPatch, api_ready: bool, first: str) -> None:
    monkeypatch.setattr(upgrade_manifests.local_health, "healthy", lambda _name: api_ready)
    steps = upgrade_manifests.plan_rollback().steps
    assert steps[0].data["name"] == first
    assert {step.data["name"]: step.data["text"] for step in steps} == MANIFESTS


@pytest.mark.usefixtures("node")
def test_kubeadm_is_due_on_a_node_in_a_trial() -> None:
    components = {name: upgrade_act._committed_version(name) for name in MANIFESTS}
    seen = upgrade.Observed("v1.34.3", components, stored="v1.34.3")
    assert [step.action for step in upgrade.plan("v1.34.3", seen).steps] == [upgrade.NODE]
    document = upgrade.document("v1.34.3", upgrade.Settings(), addons=False)
    assert document["apply"]["skipPhases"] == document["node"]["skipPhases"] == ["addon"]


@pytest.mark.usefixtures("node")
@pytest.mark.parametrize(
    ("tag", "due"), [("3.6.11-0", True), ("3.6.8-0", False), ("3.6.5-0", False), ("3.7.0-0", False)]
)
def test_etcd_gets_only_a_newer_patch(tag: str, due: bool) -> None:
    texts = [step.data["text"] for step in upgrade_manifests.plan_etcd_patch(tag).steps]
    assert texts == [ETCD.replace("etcd:3.6.8-0", f"etcd:{tag}")] * due


def test_no_manifest_changes_without_its_image(node: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    runtime = upgrade_manifests.containers.cri
    monkeypatch.setattr(runtime, "local", lambda: runtime.Client(str(node / "none"), 1.0))
    with pytest.raises(KubeopsError, match=r"etcd:3\.6\.11-0 is not on this node and cannot be pulled"):
        upgrade_manifests.act(Runner(Programs()), upgrade_manifests.plan_etcd_patch("3.6.11-0"), roll_back=True)
    assert (node / "etcd.yaml").read_text() == ETCD


@pytest.mark.parametrize("old", ["", "    imageTag: 3.5.32-0\n"])
@pytest.mark.parametrize("tag", ["", "3.6.11-0"])
def test_the_etcd_tag_of_a_cluster_configuration(old: str, tag: str) -> None:
    text = f"dns:\n  imageTag: v1.12.0\netcd:\n  local:\n    dataDir: /data\n{old}    peerCertSANs:\n    - a\nkind: X\n"
    local = {"dataDir": "/data", "peerCertSANs": ["a"], **({"imageTag": tag} if tag else {})}
    changed = yaml.safe_load(cluster_configuration.with_etcd_tag(text, tag))
    assert changed == {"dns": {"imageTag": "v1.12.0"}, "etcd": {"local": local}, "kind": "X"}


PAUSE, SOCKET = "--pod-infra-container-image=registry.k8s.io/pause:", "--container-runtime-endpoint=unix:///run/c.sock"


@pytest.mark.parametrize(
    ("live", "generated", "differs"),
    [
        (f"{SOCKET} --node-ip=a {PAUSE}3.10", f"--node-ip=a {PAUSE}3.10.1", False),
        (f"--node-ip=a {PAUSE}3.10", f"--node-ip=b {PAUSE}3.10.1", True),
        (f"--node-ip=a {PAUSE}3.10", "--node-ip=a", True),
        (f"{SOCKET} --node-ip=a", f"{SOCKET}2 --node-ip=a", True),
    ],
)
def test_kubelet_flags_that_an_upgrade_leaves_are_not_drift(live: str, generated: str, differs: bool) -> None:
    old, new = ({generate.FLAGS_FILE: f'KUBELET_KUBEADM_ARGS="{flags}"\n'} for flags in (live, generated))
    assert drift.plan(generate.Generated(kubelet=new), drift.Live(kubelet=old)).changed is differs


BEFORE = {
    **MANIFESTS,
    "kube-controller-manager": MANIFESTS["kube-scheduler"].replace("scheduler", "controller-manager"),
}


@pytest.mark.parametrize("target", ["v1.33.4", "v1.33.13", "v1.34.3"])
@pytest.mark.parametrize("name", BEFORE)
@pytest.mark.parametrize(
    "damage",
    [
        lambda _text: None,
        lambda text: text[:600],
        lambda text: text.replace(":v1.3", ":v1.4"),
        lambda text: text.replace(":v1.3", ":typo"),
        lambda text: text.replace("--emulated-version", "--typo"),
    ],
    ids=["deleted", "cut", "another version", "no version", "flag"],
)
def test_a_regenerated_manifest_stays_in_the_trial(target, name, damage):
    trial = {one: upgrade_trial.started(text, one, target) for one, text in BEFORE.items()}
    assert upgrade_trial.continued(BEFORE, {**trial, name: damage(trial[name])}) == trial


@pytest.mark.parametrize("version", ["v1.33.4", "v1.34.3"], ids=["not begun", "committed"])
def test_a_component_outside_an_interrupted_trial_stays_there(version):
    live = {name: upgrade_trial.with_tag(text, version) for name, text in BEFORE.items()}
    live["kube-scheduler"] = upgrade_trial.started(BEFORE["kube-scheduler"], "kube-scheduler", "v1.34.3")
    assert upgrade_trial.continued(BEFORE, live) == live
