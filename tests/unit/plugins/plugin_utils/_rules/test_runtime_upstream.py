# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a runtime comes from that the node's repositories lack."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.runtime_upstream import (
    CRIO,
    source,
)

# As apt 2.6 says it.
CRI_DOCKERD = pin("cri-dockerd").number
NONE = "cri-o:\n  Installed: (none)\n  Candidate: (none)\n  Version table:\n"
OWN = "cri-o:\n  Installed: (none)\n  Candidate: 1.36.1-1\n  Version table:\n     500 https://mirror.example.com/x  P\n"
OLD = OWN.replace("https://mirror.example.com/x", f"{CRIO}/v1.35/deb")


@pytest.mark.parametrize(
    ("runtime", "manager", "listed", "url", "package"),
    [
        ("crio", "apt", NONE, f"{CRIO}/v1.36/deb/", ""),
        ("crio", "apt", "", f"{CRIO}/v1.36/deb/", ""),
        ("crio", "apt", OLD, f"{CRIO}/v1.36/deb/", ""),
        ("crio", "apt", OWN, "", ""),
        ("crio", "dnf5", "", f"{CRIO}/v1.36/rpm/", ""),
        ("crio", "dnf", "cri-o-0:1.36.1-1.x86_64\n", "", ""),
        ("docker", "apt", NONE, "", f"v{CRI_DOCKERD}/cri-dockerd_{CRI_DOCKERD}.3-0.debian-bookworm_amd64.deb"),
        ("docker", "apt", OWN, "", ""),
        ("docker", "dnf", "", "", ""),
        ("containerd", "apt", "", "", ""),
    ],
    ids=[
        "no repository has it",
        "apt never heard of it",
        "another minor of the same",
        "the user's own",
        "dnf",
        "dnf has it",
        "docker",
        "docker of one's own",
        "docker with dnf",
        "containerd",
    ],
)
def test_sources(runtime: str, manager: str, listed: str, url: str, package: str) -> None:
    found = source(runtime, manager, listed, "1.36.3", "debian", "amd64")
    assert found.repository.get("url", "") == url
    assert found.package.endswith(package) and bool(found.package) == bool(package)


def test_the_key_lies_beside_the_lists() -> None:
    assert source("crio", "apt", "", "v1.37.0", "debian", "amd64").repository["key"] == f"{CRIO}/v1.37/deb/Release.key"
    assert source("crio", "dnf", "", "1.37.0", "", "").repository["key"].endswith("/rpm/repodata/repomd.xml.key")


def test_ubuntu_has_packages_of_its_own() -> None:
    assert source("docker", "apt", "", "", "ubuntu", "arm64").package.endswith(".ubuntu-jammy_arm64.deb")
