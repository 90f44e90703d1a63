# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Binaries of the pod network on Windows nodes (pure)."""

from __future__ import annotations

from dataclasses import dataclass

from ..._version.pins import pin

FLANNEL = "https://github.com/flannel-io"
CNI_PLUGINS = "https://github.com/containernetworking/plugins/releases/download"

PROGRAMS = r"C:\k"
CNI_PROGRAMS = r"C:\opt\cni\bin"


@dataclass(frozen=True)
class Program:
    """One binary of a Windows node.

    sha256: of the download. member: its name in the archive there, "" if the URL is the binary itself.
    path: its location on the node.
    """

    name: str
    version: str
    url: str
    sha256: str
    member: str
    path: str


def programs(flannel: str = FLANNEL, cni_plugins: str = CNI_PLUGINS) -> tuple[Program, ...]:
    """flannel, its CNI plugin, and the two plugins that this one calls. The base URLs may be those of mirrors."""
    return (
        _program("flanneld", "windows-flanneld", FLANNEL, flannel, PROGRAMS),
        _program("flannel", "windows-flannel", FLANNEL, flannel, CNI_PROGRAMS),
        _program("win-overlay", "windows-cni-plugins", CNI_PLUGINS, cni_plugins, CNI_PROGRAMS),
        _program("host-local", "windows-cni-plugins", CNI_PLUGINS, cni_plugins, CNI_PROGRAMS),
    )


def _program(name: str, pinned: str, upstream: str, mirror: str, directory: str) -> Program:
    release = pin(pinned)
    url, member = mirror + release.url.removeprefix(upstream), f"{name}.exe" if release.url.endswith(".tgz") else ""
    return Program(name, release.version, url, release.sha256, member, rf"{directory}\{name}.exe")
