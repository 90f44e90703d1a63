# SPDX-License-Identifier: GPL-3.0-or-later
"""Which values of kubeadm's ConfigMaps count as damaged."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects import config_maps


@pytest.mark.parametrize(
    ("address", "damaged"),
    [
        ("k8s.example:6443", False),
        ("[fd00::1]:6443", False),
        ("${API_HOST}:${API_PORT}", True),
        ("$API_HOST:6443", True),
        ("{{ vip }}:6443", True),
        ("<endpoint>:6443", True),
    ],
)
def test_a_placeholder_is_no_server(address: str, damaged: bool) -> None:
    text = f"apiVersion: v1\nkind: Config\nclusters:\n- cluster:\n    server: https://{address}\n  name: default\n"
    assert config_maps.defect("kubeconfig.conf", text) == ("has an invalid kubeconfig.conf" if damaged else "")


@pytest.mark.parametrize("start", ["", "---\n"])
@pytest.mark.parametrize(("end", "damaged"), [("", False), ("a: &b c\n", False), ('typo: "\n', True)])
def test_a_document_start_marker_makes_no_difference(start: str, end: str, damaged: bool) -> None:
    text = f"{start}apiVersion: v1\nkind: KubeletConfiguration\n{end}"
    assert bool(config_maps.defect("kubelet", text)) == damaged
