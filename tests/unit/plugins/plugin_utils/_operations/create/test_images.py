# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeadm pulls the images that the cluster uses."""

from __future__ import annotations

from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import images

PIN = {"imageTag": "3.5.16-0", "imageRepository": "mirror.example.com/etcd"}


@pytest.mark.parametrize(
    ("given", "expected"),
    [
        ({}, {"etcd": {"local": {}}, "dns": {}, "imageRepository": "mirror", "kubernetesVersion": "v1.34.3"}),
        ({"etcd": {"local": {**PIN, "extraEnvs": [{"name": "SECRET"}]}}}, {"etcd": {"local": PIN}}),
        ({"dns": PIN, "imageRepository": "other"}, {"dns": PIN, "imageRepository": "other"}),
    ],
)
def test_only_image_settings_are_passed(given: dict[str, Any], expected: dict[str, Any]) -> None:
    text = images.configuration("1.34.3", "mirror", "unix:///cri", {"ClusterConfiguration": given})
    node, cluster = yaml.safe_load_all(text)
    assert node["nodeRegistration"] == {"criSocket": "unix:///cri"}
    assert {name: cluster[name] for name in expected} == expected
