# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upstream sources of container runtimes, for nodes whose repositories lack them (Debian has no CRI-O). Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ...module_utils._version.pins import pin
from ...module_utils._version.version import KubeVersion

# The package that a distribution may lack, by runtime.
RARE = {"crio": "cri-o", "docker": "cri-dockerd"}
# One repository for each minor, which is that of Kubernetes: https://github.com/cri-o/packaging#usage
CRIO = "https://download.opensuse.org/repositories/isv:/cri-o:/stable:"
# Packages are release files: https://github.com/Mirantis/cri-dockerd/releases. They also work on later versions of a
# distribution.
CRI_DOCKERD = (
    "https://github.com/Mirantis/cri-dockerd/releases/download/v{version}/cri-dockerd_{version}.3-0.{system}_{arch}.deb"
)
SYSTEMS = {"ubuntu": "ubuntu-jammy"}
# Docker publishes containerd itself, as containerd.io: https://docs.docker.com/engine/install/
DOCKER = "https://download.docker.com/linux"
DOCKER_DEB = ("debian", "ubuntu")
# ID in os-release to Docker's name.
DOCKER_RPM = {"fedora": "fedora", "rhel": "rhel", **dict.fromkeys(("almalinux", "centos", "ol", "rocky"), "centos")}


def crio(version: str) -> str:
    """URL of the repository for this version of CRI-O or Kubernetes. "{format}" in it stands for deb or rpm."""
    return f"{CRIO}/v{KubeVersion.parse(version).line}/{{format}}/"


def cri_dockerd(system: str, arch: str) -> str:
    """URL of the package."""
    version = pin("cri-dockerd").number
    return CRI_DOCKERD.format(version=version, system=SYSTEMS.get(system, "debian-bookworm"), arch=arch)


def containerd(system: Mapping[str, Any]) -> dict[str, str]:
    """Docker's repository for a node, as the variable container_runtime_repository; empty where it has none."""
    name, codename = str(system.get("id")), str(system.get("codename") or "")
    if name in DOCKER_DEB and codename:
        base = f"{DOCKER}/{name}"
        return {"url": base, "suite": codename, "components": "stable", "key": f"{base}/gpg"}
    if name in DOCKER_RPM:
        base = f"{DOCKER}/{DOCKER_RPM[name]}"
        return {"url": f"{base}/$releasever/$basearch/stable", "key": f"{base}/gpg"}
    return {}


def preferred(live: str) -> list[str]:
    """The containerd versions for a new node, best first. live: the runtime that a cluster's kubelet reports.

    A new cluster gets the newest. Docker stops building a minor version when the next one is out, even one with
    long-term support (the tags containerd/* of docker/packaging), so any other would lack security fixes.
    """
    found = re.match(r"containerd://v?((\d+\.\d+)\.\d+)", live)
    return list(found.groups()) if found else []
