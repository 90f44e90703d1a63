# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which files of a bundle a node needs. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from ..._version.version import sort_key
from .manifest import WINDOWS, BundleFile, binaries

# Installed for operators where the bundle has them; no module runs them.
OPTIONAL_TOOLS = {"crictl"}


@dataclass(frozen=True)
class Need:
    """`kubernetes_version` includes the v. `image_roles`: the roles whose images are needed.

    `runtimes`: the required version by name, without the v; "" for the newest. `windows`: for Windows nodes.
    """

    kubernetes_version: str
    kinds: Collection[str]
    tools: Collection[str] = ("crictl",)
    image_roles: Collection[str] = ("node",)
    runtimes: Mapping[str, str] = field(default_factory=dict)
    windows: bool = False


def select(files: Sequence[BundleFile], need: Need) -> tuple[BundleFile, ...]:
    """The files of every architecture of the system that fit the need; of alternatives for any version, the newest.

    Raises:
        ValueError: the bundle has no Kubernetes or no runtime of that version, and names those it has; or no such tool.
    """
    files = [file for file in files if (file.arch == WINDOWS) == need.windows or not file.arch]
    fitting = [file for file in files if file.kind in need.kinds and _fits(file, need)]
    required = binaries(WINDOWS if need.windows else "")
    if "binary" in need.kinds and not {file.name for file in fitting if file.kind == "binary"} >= required:
        raise ValueError(
            f"it has no complete Kubernetes {need.kubernetes_version}; available versions: "
            f"{', '.join(_versions(files)) or 'none'}"
        )
    if "tool" in need.kinds and (missing := sorted(set(need.tools) - OPTIONAL_TOOLS - {file.name for file in fitting})):
        raise ValueError(f"it has no {' and no '.join(missing)} for Kubernetes {need.kubernetes_version}")
    for name in need.runtimes if "runtime" in need.kinds else ():
        if not any(file.kind == "runtime" and file.name == name for file in fitting):
            found = ", ".join(sorted(file.version for file in files if file.kind == "runtime" and file.name == name))
            raise ValueError(
                f"it has no {name} {need.runtimes[name]}".rstrip() + f"; available versions: {found or 'none'}"
            )
    return tuple(_newest(fitting))


def for_arch(files: Iterable[BundleFile], arch: str) -> tuple[BundleFile, ...]:
    """The files for one architecture, or for any where `arch` of the file is empty."""
    return tuple(file for file in files if file.arch in (arch, ""))


def _fits(file: BundleFile, need: Need) -> bool:
    if file.kubernetes and need.kubernetes_version not in file.kubernetes:
        return False
    if file.kind == "image":
        return file.role in need.image_roles
    if file.kind == "tool":
        return file.name in need.tools
    return file.kind != "runtime" or need.runtimes.get(file.name) in ("", file.version.removeprefix("v"))


def _versions(files: Iterable[BundleFile]) -> list[str]:
    found = {file.version for file in files if file.kind == "binary" and file.name == "kubeadm"}
    return sorted(found, key=sort_key)


def _newest(files: Iterable[BundleFile]) -> list[BundleFile]:
    chosen: dict[tuple[str, str, str], BundleFile] = {}
    for file in files:
        key = (file.kind, file.name, file.arch)
        if key not in chosen or sort_key(chosen[key].version) < sort_key(file.version):
            chosen[key] = file
    return list(chosen.values())
