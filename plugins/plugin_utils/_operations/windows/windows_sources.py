# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The sources of a Windows worker's binaries: upstream releases, a bundle, or the downloads of an upgrade."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from ....module_utils._host.bundle import windows_network as network
from ....module_utils._host.bundle.manifest import BundleFile
from ....module_utils._version.version import numbers
from ..._run.host import Host
from ..._windows import layout, state, support
from ..._windows.model import Archive, Binary
from ..create.bundle_files import selected

Sources = tuple[tuple[Binary, ...], tuple[Archive, ...]]


def sources(host: Host, version: str, runtime: bool) -> Sources:
    """Binaries and archives for this Kubernetes version. runtime: whether containerd is included."""
    if host["windows_worker_source"] == "preinstalled":
        return (), ()
    return (
        _bundled(host, version, runtime)
        if host["windows_worker_source"] == "bundle"
        else _published(host, version, runtime)
    )


def containerd_version(host: Host) -> str:
    """The role's own variable, else the version of the Linux nodes if it is new enough, else empty."""
    own = str(host["windows_worker_containerd_version"] or "").removeprefix("v")
    shared = str(host.get("kubeops_container_runtime_version") or "").removeprefix("v")
    same = host.setting("kubeops_container_runtime") == "containerd"
    return own or (shared if same and numbers(shared) >= numbers(support.OLDEST_CONTAINERD) else "")


def _published(host: Host, version: str, runtime: bool) -> Sources:
    """Upstream releases."""
    base = f"{host['windows_worker_download_url']}/v{version}/bin/windows/amd64"
    own = [
        Binary(name, f"{layout.BIN_DIR}\\{name}.exe", f"{base}/{name}.exe", f"{base}/{name}.exe.sha256")
        for name in state.BINARIES
    ]
    others = network.programs() if host.setting("kubeops_cni") == "flannel" else ()
    singles = [
        Binary(program.name, program.path, program.url, "", program.sha256) for program in others if not program.member
    ]
    archives = [_plugins(program) for program in others if program.member][-1:]  # all plugins are in one archive
    archives += [_containerd(host)] if runtime else []
    return (*singles, *own), tuple(archives)


def _plugins(program: network.Program) -> Archive:
    path = f"{layout.BIN_DIR}\\{program.url.rpartition('/')[2]}"
    return Archive(
        "CNI plugins", path, program.url, "", program.sha256, directory=layout.parent(program.path), last=program.member
    )


def _containerd(host: Host) -> Archive:
    version = containerd_version(host) or support.CONTAINERD
    name = f"containerd-{version}-windows-amd64.tar.gz"
    url = f"{host['windows_worker_containerd_url']}/v{version}/{name}"
    return _runtime(version, f"{layout.BIN_DIR}\\{name}", url=url, digests=f"{url}.sha256sum")


def _runtime(version: str, path: str, **source: Any) -> Archive:
    binary = layout.CONTAINERD_BINARY.rpartition("\\")[2]
    return Archive("containerd", path, **source, directory=layout.CONTAINERD, last=binary, version=version)


def _bundled(host: Host, version: str, runtime: bool) -> Sources:
    """Files of a bundle."""
    need = {"bundle": host["kubeops_bundle"], "kubernetes_version": version, "system": "windows"}
    kinds = ["binary", "tool", *(["runtime"] if runtime else [])]
    files = selected({**need, "kinds": kinds, "runtimes": {"containerd": containerd_version(host)} if runtime else {}})
    ordered = sorted(files, key=lambda file: file.name == "kubelet")
    binaries = tuple(_bundled_binary(host, file) for file in ordered if file.kind != "runtime")
    return binaries, tuple(_bundled_archive(host, file) for file in ordered if file.kind == "runtime")


def _bundled_binary(host: Host, file: BundleFile) -> Binary:
    paths = {program.name: program.path for program in network.programs()}
    return Binary(file.name, paths.get(file.name, f"{layout.BIN_DIR}\\{file.name}.exe"), **_in_bundle(host, file))


def _bundled_archive(host: Host, file: BundleFile) -> Archive:
    path = f"{layout.BIN_DIR}\\{file.path.rpartition('/')[2]}"
    return _runtime(file.version.removeprefix("v"), path, **_in_bundle(host, file))


def _in_bundle(host: Host, file: BundleFile) -> dict[str, Any]:
    """The file's path on the controller, or on the server if the bundle is available there."""
    on_node = str(host["windows_worker_bundle_on_node"] or "")
    here = str(Path(host["kubeops_bundle"], file.path).expanduser())
    there = f"{on_node}\\{file.path}".replace("/", "\\")
    return {"sha256": file.sha256, "file": there if on_node else here, "on_node": bool(on_node)}


def staged(host: Host, binary: Binary, version: str) -> Binary:
    """A Kubernetes binary with the upgrade's download directory as its destination, or later as its source."""
    place = layout.staged(binary.name, version)
    if binary.name not in state.BINARIES:
        return binary
    if host["windows_worker_step"] == "download":
        return replace(binary, path=place)
    found = host.node["windows"]["files"].get(place)
    return replace(binary, file=place, on_node=True) if found else binary
