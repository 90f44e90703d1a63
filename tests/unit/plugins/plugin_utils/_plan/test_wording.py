# SPDX-License-Identifier: GPL-3.0-or-later
"""People read phrases, and plan files keep the actions of the modules."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import drift
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import document, sources
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.wording import readable


def test_the_table_has_phrases_and_the_file_has_actions() -> None:
    wanted = Generated(
        manifests={"kube-controller-manager": "kind: Pod\n"},
        kubelet={"config.yaml": "maxPods: 9\n"},
        config_maps={"kubelet-config": {"kubelet": "maxPods: 9\n"}},
    )
    result = drift.plan(wanted, drift.Live(), ["api.example.com"]).as_result()
    changes = tuple(sources.of_results("control_plane", {"cp1": result}))
    plan = document.Document("create_cluster", "production", "2026-11-21T12:00:00Z", ("cp1",), changes)
    rows = [line.split()[2] for line in document.table(plan) if line.startswith("control_plane")]
    assert rows == ["reissue", "update", "update", "update"]
    assert any("/etc/kubernetes/manifests/kube-controller-manager.yaml" in line for line in document.table(plan))
    stored = [change.change.split()[0] for change in document.read(plan.as_json()).changes]
    assert stored == ["certificate", "manifest", "kubelet", "config_map"]


@pytest.mark.parametrize(
    ("stored", "shown"),
    [
        ("config_map ConfigMap kubelet-config/kubelet", "update the ConfigMap kubelet-config/kubelet"),
        ("sysctl net.ipv4.ip_forward", "set the sysctl net.ipv4.ip_forward"),
        ("move_leader cp_2", "move leader cp_2"),
        ("write /etc/my_file", "write /etc/my_file"),
        ("reboot", "reboot"),
    ],
)
def test_wording(stored: str, shown: str) -> None:
    assert readable(stored) == shown
