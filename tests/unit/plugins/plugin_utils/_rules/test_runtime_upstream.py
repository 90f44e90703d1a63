# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a runtime comes from that the node's repositories lack."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.runtime_upstream import cri_dockerd


@pytest.mark.parametrize(
    ("system", "arch", "ending"),
    [("debian", "amd64", "debian-bookworm_amd64.deb"), ("ubuntu", "arm64", "ubuntu-jammy_arm64.deb")],
)
def test_the_package_of_cri_dockerd_fits_the_node(system: str, arch: str, ending: str) -> None:
    version = pin("cri-dockerd").number
    assert cri_dockerd(system, arch).endswith(f"/v{version}/cri-dockerd_{version}.3-0.{ending}")
