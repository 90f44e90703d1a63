# SPDX-License-Identifier: GPL-3.0-or-later
"""What the gates ask other parts for is what these take."""

from __future__ import annotations

from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade import node
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import expected_certificates, issue
from ansible_collections.kubeops.cluster.plugins.module_utils._pki.check import OF_NODE
from ansible_collections.kubeops.cluster.plugins.modules import cert_check


def test_the_check_of_certificates_gets_every_option() -> None:
    options = yaml.safe_load(cert_check.DOCUMENTATION)["options"]
    assert set(OF_NODE) == set(options) - {"fail_on"}


@pytest.mark.parametrize(("issuer", "counts"), [("w1-ca@1", False), ("Example Corp", True)])
def test_a_kubelets_self_signed_certificate_may_have_expired(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, issuer: str, counts: bool
) -> None:
    began, year, key = node.clock.now() - timedelta(days=400), timedelta(days=365), issue.make_key("ecdsa-p256")
    ca = issue.make_ca(key, issuer, began, year)
    __, leaf = issue.issue(issue.Leaf("w1@1", (), ("w1",), (), (issue.SERVER,)), ca, key, began, year, "ecdsa-p256")
    (tmp_path / "kubelet.crt").write_bytes(leaf + ca)
    kubelet = expected_certificates.Kubelet("w1", cert_dir=str(tmp_path))
    layout = expected_certificates.Layout(kubernetes=str(tmp_path), kubelet=kubelet)
    monkeypatch.setattr(node.check.observe, "layout", lambda **_options: layout)
    expired = [row["name"] for row in node._certificates()["certificates"] if row["seconds_left"] < 0]
    assert expired == ["kubelet-server"] * counts


OWN, CLUSTERS = "featureGates:\n  Own: true\n", "featureGates:\n  Clusters: true\nfailCgroupV1: false\n"


@pytest.mark.parametrize(
    ("healthy", "generated", "gates"),
    [
        pytest.param(True, CLUSTERS, {"Clusters": True, "Dropped": False}, id="kubeadm writes it anew"),
        pytest.param(True, "", {"Own": True, "Dropped": False}, id="kubeadm writes none"),
        pytest.param(True, None, {"Own": True, "Dropped": False}, id="kubeadm cannot say"),
        pytest.param(False, CLUSTERS, {"Own": True, "Dropped": False}, id="kubeadm is not asked"),
    ],
)
def test_gates_of_a_kubelet_are_those_it_will_have(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, healthy: bool, generated: str | None, gates: dict[str, bool]
) -> None:
    def worker(*_given: Any) -> Generated:
        if generated is None:
            raise KubeopsError("kubeadm cannot generate this node's configuration")
        return Generated(kubelet={"config.yaml": generated})

    config, drop_in = tmp_path / "config.yaml", tmp_path / "conf.d" / "10-own.conf"
    config.write_text(OWN)
    drop_in.parent.mkdir()
    drop_in.write_text("featureGates: {Dropped: false}\n")
    monkeypatch.setattr(node.paths, "KUBELET_CONFIG", str(config))
    monkeypatch.setattr(node.paths, "RUN", str(tmp_path / "run"))
    monkeypatch.setattr(node, "probe_node", lambda *_given: {"kubernetes": {"kubelet_healthy": healthy}})
    monkeypatch.setattr(node, "_kubelet_options", lambda _runner: f"--config-dir={drop_in.parent}")
    monkeypatch.setattr(node.static_pods, "active", dict)
    monkeypatch.setattr(node, "_certificates", dict)
    monkeypatch.setattr(node.generate, "worker", worker)
    runner: Any = SimpleNamespace(which=lambda program: None)
    facts = node.probe(runner, "")
    assert facts["gates"] == {"kubelet": gates}
    assert facts["cgroup_v1_accepted"] is (healthy and generated == CLUSTERS)
    assert bool(facts["kubelet_drift_note"]) is (generated is None)


def test_linked_etcd_client_files_are_no_drift(tmp_path: Path) -> None:
    (tmp_path / "node-cp1.pem").symlink_to(tmp_path / "node-cp2.pem")
    linked, live, other = (
        f"spec:\n  containers:\n  - command:\n    - kube-apiserver\n    - --etcd-certfile={tmp_path}/node-{name}.pem\n"
        for name in ("cp1", "cp2", "cp3")
    )
    assert node._as_linked(linked, live) == live
    assert node._as_linked(other, live) == other
