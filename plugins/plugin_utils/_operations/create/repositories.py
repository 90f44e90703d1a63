# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Proxies and signing keys for package repositories, and the packages that an OS update leaves unchanged."""

from __future__ import annotations

from typing import Any

from ....module_utils._host import nvidia
from ....module_utils._host.packages.model import HELD
from ....module_utils._host.packages.repositories import KUBERNETES
from ..._inventory import gpu_nodes
from ..._inventory.proxy_environment import proxy_environment
from ..._inventory.schema import NODE_RUNTIMES
from ..._run.host import Host
from . import signing_keys

CONTAINER_RUNTIME = "kubeops-container-runtime"
RUNTIMES = ("containerd*", "cri-o*", "cri-dockerd*", "docker*")
# Docker's repository has all minor versions of containerd. Docker Engine requires the containerd that suits it.
SAME_MINOR = {"containerd": ("containerd", "containerd.io"), "crio": ("cri-o",)}


def access(host: Host) -> dict[str, Any]:
    """The options keys, contents and proxies. Keys of all repositories: each is renewed before any list is read."""
    proxies = [str(host.get(f"kubeops_{name}") or "") for name in ("http_proxy", "https_proxy", "no_proxy")]
    keys = {
        KUBERNETES: host.get("kubeops_repository_key"),
        CONTAINER_RUNTIME: (host.get("container_runtime_repository") or {}).get("key"),
    }
    if gpu_nodes.has_nvidia(host.get(NODE_RUNTIMES)):
        keys[nvidia.REPOSITORY] = gpu_nodes.repository(host.get(gpu_nodes.REPOSITORY))[1]
    return {**signing_keys.options(keys, host.find), "proxies": proxy_environment(*proxies)}


def newest(host: Host) -> dict[str, Any]:
    """Options for an operating system update.

    Kubernetes packages are kept, even if they are not held. A pinned container runtime is changed only by its role.
    Otherwise the runtime gets patch releases, and stays on its minor version.
    """
    pinned = RUNTIMES if host.get("kubeops_container_runtime_version") else ()
    same_minor = () if pinned else SAME_MINOR.get(host.setting("kubeops_container_runtime"), ())
    return {"keep": [*HELD, *pinned], "keep_minor": list(same_minor), **access(host)}


def of_upgrade(host: Host) -> dict[str, Any]:
    """The repository whose signing key the plan of an upgrade checks. patch_nodes needs none, and has no version."""
    source = host["kubeops_package_source"]
    if source != "repository" or host.get("__rolling_update_operation") == "patch_nodes":
        return {"repository": {}}
    key = host.get("kubeops_repository_key") or ""
    url = host.setting("kubeops_repository_url")
    wanted = {"url": url, "version": str(host["kubeops_version"]), "signed_by": keyring(KUBERNETES, key)}
    return {"repository": {**wanted, **access(host)}}


def keyring(repository: str, key: str) -> str:
    """The path of a repository's apt key. apt expects a binary key only with this file extension."""
    return f"/etc/apt/keyrings/{repository}.{'gpg' if key.endswith('.gpg') else 'asc'}"
