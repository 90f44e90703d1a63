# SPDX-License-Identifier: GPL-3.0-or-later
"""What becomes of a control plane whose upgrade failed."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Step
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import upgrade
from ansible_collections.kubeops.cluster.plugins.modules import kubeadm_upgrade


def fail(*_arguments: object, **_options: object) -> None:
    raise KubeopsError("it is not ready", seen="503")


@pytest.mark.parametrize(
    ("fails_in", "last", "moved", "static_pods", "outcome"),
    [
        ("act", False, False, True, "was rolled back"),
        ("verify", False, False, True, "was rolled back"),
        # kubeadm failed, or was killed, before kube-proxy, and after it.
        ("act", True, False, True, "was rolled back"),
        ("act", True, True, True, "upgraded kube-proxy"),
        # Its API server may not answer any more.
        ("verify", True, False, True, "upgraded kube-proxy"),
        ("keep_initial_flags", True, False, True, "upgraded kube-proxy"),
        ("act", False, False, False, "kubelet was not changed"),
    ],
)
@pytest.mark.parametrize("annotated", [True, False])
def test_the_way_back(
    monkeypatch: pytest.MonkeyPatch,
    *,
    fails_in: str,
    last: bool,
    moved: bool,
    static_pods: bool,
    outcome: str,
    annotated: bool,
) -> None:
    act, rollback = kubeadm_upgrade.upgrade_act, kubeadm_upgrade.upgrade_rollback
    monkeypatch.setattr(rollback, "socket_annotation", lambda _node: "unix:///run/crio/crio.sock")
    monkeypatch.setattr(rollback, "restore_socket_annotation", lambda *_: annotated)
    for name, answer in {"etcd_with_initial_flags": "", "act": [], "keep_initial_flags": None, "verify": None}.items():
        monkeypatch.setattr(act, name, fail if name == fails_in else lambda *_, answer=answer: answer)
    monkeypatch.setattr(act.static_pods, "active", lambda: {"kube-apiserver": "v1.35.6"} if static_pods else {})
    monkeypatch.setattr(act, "kube_proxy_is", lambda version: moved and version == "v1.36.3")
    monkeypatch.setattr(rollback, "restore_manifests", lambda *_: "it was rolled back to v1.35.6 and is ready")
    restored: dict[str, str | None] = {}
    monkeypatch.setattr(rollback, "kubelet_files", lambda: {"config.yaml": "old", "instance-config.yaml": None})
    monkeypatch.setattr(rollback, "restore_kubelet_files", restored.update)
    step = Step(upgrade.APPLY, "v1.36.3", "")
    with pytest.raises(KubeopsError, match=r"the upgrade of cp1 to v1\.36\.3 failed: it is not ready") as told:
        kubeadm_upgrade._upgrade(Runner(Programs()), upgrade.Settings(), step, "cp1", last=last)
    assert outcome in told.value.seen
    assert ("may lack the annotation" in told.value.seen) is (outcome == "was rolled back" and not annotated)
    removed = {"instance-config.yaml": None} if annotated else {}
    assert restored == ({"config.yaml": "old", **removed} if outcome == "was rolled back" else {})
    assert outcome in told.value.details["rolled_back"]


@pytest.mark.parametrize(
    ("others", "last"),
    [({}, True), ({"cp2": "v1.36.3"}, True), ({"cp2": "v1.36.3", "cp3": "v1.35.6"}, False)],
)
def test_the_last_control_plane_brings_the_addons(others: dict[str, str], last: bool) -> None:
    assert upgrade.is_last("v1.36.3", upgrade.Observed("v1.36.3", others=others)) is last
