# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upstream sources of container runtimes, for nodes whose repositories lack them (Debian has no CRI-O). Pure."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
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


@dataclass(frozen=True)
class Source:
    """repository: as the variable container_runtime_repository. package: URL of a single one."""

    repository: Mapping[str, str] = field(default_factory=dict)
    package: str = ""


def source(runtime: str, manager: str, listed: str, version: str, system: str, arch: str) -> Source:
    """The source to add to a node's repositories; empty if they have the package.

    listed: the output of `apt-cache policy` or `dnf repoquery` for it. version: the CRI-O or Kubernetes version.
    system: ID in os-release.
    """
    if runtime not in RARE or (_has(listed) and CRIO not in listed):
        return Source()
    if runtime == "crio":
        kind, key = ("deb", "Release.key") if manager == "apt" else ("rpm", "repodata/repomd.xml.key")
        url = crio(version).replace("{format}", kind)
        return Source({"url": url, "suite": "/", "key": f"{url}{key}"})
    return Source(package=cri_dockerd(system, arch)) if manager == "apt" else Source()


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


def _has(listed: str) -> bool:
    """apt prints "Candidate: (none)" for a known name without a package. dnf prints "cri-o-0:1.36.1-1.x86_64"."""
    return bool(re.search(r"^\s*Candidate: [^(]|^cri-\S+:\S", listed, re.MULTILINE))
