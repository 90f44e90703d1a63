# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Container runtimes: the desired settings, and each runtime's binary, units and socket (pure)."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._core import paths
from ..._version.release_data import DATA
from ..._version.version import minor_of, numbers
from .handlers import Handler

# What `kubeadm config images list` prints; later minors take the newest known one.
PAUSE: dict[str, str] = {minor: release["pause"] for minor, release in DATA["releases"].items() if "pause" in release}
# DefaultConfigIncludePattern in containerd's defaults/defaults_unix.go. It applies only without a config.toml.
DROP_INS = "/etc/containerd/conf.d/*.toml"


@dataclass(frozen=True)
class Runtime:
    """`binary` prints its version; `units` are restarted in this order; `socket` is the CRI's."""

    binary: str
    units: tuple[str, ...]
    socket: str


# The order of preference on a node whose kubelet has no runtime configured yet.
RUNTIMES = {
    "containerd": Runtime("containerd", ("containerd",), paths.CRI_SOCKETS["containerd"]),
    "crio": Runtime("crio", ("crio",), paths.CRI_SOCKETS["crio"]),
    "docker": Runtime("dockerd", ("docker", "cri-docker"), paths.CRI_SOCKETS["docker"]),
}


@dataclass(frozen=True)
class Settings:
    """Typed variables of the role container_runtime.

    `version` is the runtime's own, "" when it is not installed yet. `mirrors` maps a registry host to
    mirror URLs in order; `auth` maps a registry host to {"username", "password"}. `unit` is the text of containerd's
    systemd unit, "" if a package provides it. `drop_ins`: whether containerd imports DROP_INS.
    `dual_stack`: whether pods have an address in both IP families. `base_spec`: the OCI specification for runc.
    `programs`: where the node has the binaries that `handlers` need.
    """

    name: str
    version: str
    sandbox_image: str
    cgroup_driver: str = "systemd"
    cni_bin_dir: str = "/opt/cni/bin"
    cni_conf_dir: str = "/etc/cni/net.d"
    mirrors: Mapping[str, Sequence[str]] = field(default_factory=dict)
    auth: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    http_proxy: str = ""
    https_proxy: str = ""
    no_proxy: str = ""
    unit: str = ""
    drop_ins: bool = True
    dual_stack: bool = False
    base_spec: str = ""
    handlers: Sequence[Handler] = ()
    programs: Mapping[str, str] = field(default_factory=dict)
    overrides: Mapping[str, Any] = field(default_factory=dict)


def sandbox_image(repository: str, kubernetes_version: str) -> str:
    """The pause image that this Kubernetes version's kubeadm lists."""
    minor = minor_of(kubernetes_version)
    newest = max(PAUSE, key=numbers)
    oldest = min(PAUSE, key=numbers)
    fallback = PAUSE[oldest] if numbers(minor) < numbers(oldest) else PAUSE[newest]
    return f"{repository}/pause:{PAUSE.get(minor, fallback)}"


def parse_version(output: str) -> str:
    """Version in the output of ``<binary> --version``, "" where there is none.

    Examples:
        ``containerd github.com/containerd/containerd v2.1.4 75cb2b7``, ``crio version 1.34.0``,
        ``Docker version 28.3.2, build 578ccf6``.
    """
    found = re.search(r"\bv?(\d+\.\d+\.\d+[^\s,]*)", output)
    return found.group(1) if found else ""


def conflicting_drop_ins(runtime: Mapping[str, Any], version: str, *, joined: bool) -> list[str]:
    """The drop-in files that keep this version of containerd from importing DROP_INS. runtime: the node's fact.

    In containerd 1.x a drop-in replaces a plugin's whole section, including the cgroup driver, the sandbox image and
    the mirrors (mergeConfig in services/server/config/config.go). A joined node that runs with them keeps them.
    """
    in_use = joined and runtime.get("drop_ins") == "imported"
    return list(runtime.get("cri_drop_ins") or ()) if parse_version(version).startswith("1.") and not in_use else []
