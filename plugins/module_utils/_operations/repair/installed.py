# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The binaries and units that a package or a bundle has installed, compared with their recorded checksums."""

from __future__ import annotations

import hashlib
import json
import os
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path

from ..._core import files
from ..._core.runner import Runner
from ..._health.diagnosis.leaked_addresses import configurations
from ..._host.bundle import index
from .model import EMPTY, HAPROXY, INSTALL, KEEPALIVED, KUBELET, MISSING, NETWORK, RUNTIME, TOOLS, Difference

DPKG = "/var/lib/dpkg/info"
PACKAGES = (
    "containerd", "containerd.io", "runc", "cri-o", "cri-dockerd", "kubelet", "kubeadm", "kubectl", "kubernetes-cni",
    "haproxy", "keepalived",
)  # fmt: skip
# By file name.
COMPONENTS: Mapping[str, str] = {
    **dict.fromkeys(("containerd", "containerd-shim-runc-v2", "runc", "containerd.service"), RUNTIME),
    **dict.fromkeys(("crio", "crio.service", "cri-dockerd"), RUNTIME),
    **dict.fromkeys(("kubelet", "kubelet.service", "10-kubeadm.conf"), KUBELET),
    **dict.fromkeys(("haproxy", "haproxy.service"), HAPROXY),
    **dict.fromkeys(("keepalived", "keepalived.service"), KEEPALIVED),
    **dict.fromkeys(("kubeadm", "kubectl"), TOOLS),
}
MD5_LENGTH = 32


def recorded(runner: Runner, plugins: Collection[str]) -> dict[str, str]:
    """Checksums by path. plugins: the CNI plugins that the node uses."""
    found = {}
    for package in PACKAGES:
        for line in (files.read_text(f"{DPKG}/{package}.md5sums") or "").splitlines():
            digest, __, path = line.partition("  ")
            found[f"/{path}"] = digest
    if not found and runner.which("rpm"):
        argv = ["rpm", "--query", "--queryformat", "[%{FILEDIGESTS} %{FILENAMES}\n]", *PACKAGES]
        pairs = (line.split(" ") for line in runner.run(argv, timeout=10, check=False).stdout.splitlines())
        found = {pair[1]: pair[0] for pair in pairs if len(pair) == 2 and pair[0]}
    bundled = index.loads(files.read_text(index.PATH))
    found = {**{path: _bundled_checksum(path, bundled) for path in bundled.files}, **found}
    for archive in bundled.archives.values():
        found.update(archive.members)
    return {
        path: digest
        for path, digest in found.items()
        if Path(path).name in (*COMPONENTS, *plugins) and (_is_program(path) or "/systemd/system/" in path)
    }


def _bundled_checksum(path: str, bundled: index.Index) -> str:
    """An upgrade copies a binary from its download directory, and records it only at the end of the node, if at all.

    Until then, the download of the same name and size has the checksum.
    """
    own, file = bundled.files[path], Path(path)
    size = file.stat().st_size if file.is_file() else own.fingerprint.size
    downloads = (known for other, known in bundled.files.items() if Path(other).name == file.name)
    return next((known for known in (own, *downloads) if known.fingerprint.size == size), own).sha256


def cni_plugins() -> list[str]:
    """The binaries that the active CNI configuration names. A runtime uses the first file, and adds loopback."""
    text = "".join(files.read_text(str(path)) or "" for path in configurations()[:1])
    try:
        network = json.loads(text)
        parts = [part for plugin in network.get("plugins", [network]) for part in (plugin, plugin.get("ipam", {}))]
        names = [str(part["type"]) for part in parts if "type" in part]
    except (ValueError, AttributeError, TypeError):
        names = []
    return ["loopback", *names, *(("bridge", "host-local") if "flannel" in names else ())]


def damage(runner: Runner, checksums: Mapping[str, str]) -> Iterator[Difference]:
    """Those that cannot work. This reads only their first bytes."""
    for path, digest in checksums.items():
        problem = _problem(path)
        elsewhere = problem == MISSING and _component(path) != NETWORK and runner.which(Path(path).name)
        if problem and not elsewhere:
            yield Difference(path, problem, _component(path), INSTALL, source=digest)


def changes(checksums: Mapping[str, str], components: Collection[str]) -> Iterator[Difference]:
    """The files of these components that have other content."""
    for path, digest in checksums.items():
        if _component(path) in components and not _problem(path) and not matches(Path(path).read_bytes(), digest):
            problem = "differs from the installed version"
            yield Difference(path, problem, _component(path), INSTALL, damaged=False, source=digest)


def matches(content: bytes, digest: str) -> bool:
    """dpkg records MD5. rpm and bundles record SHA-256."""
    algorithm = "md5" if len(digest) == MD5_LENGTH else "sha256"
    return hashlib.new(algorithm, content, usedforsecurity=False).hexdigest() == digest


def _component(path: str) -> str:
    return COMPONENTS.get(Path(path).name, NETWORK)


def _is_program(path: str) -> bool:
    return Path(path).parent.name in ("bin", "sbin")


def _problem(path: str) -> str:
    if not Path(path).is_file():
        return MISSING
    with Path(path).open("rb") as file:
        head = file.read(64)
    if not head:
        return EMPTY
    if _is_program(path) and not (head.startswith((b"\x7fELF", b"#!")) and os.access(path, os.X_OK)):
        return "is not executable"
    # The section headers come last. Their offset is e_shoff, here of a 64-bit little-endian file (elf(5)).
    if head.startswith(b"\x7fELF\x02\x01") and int.from_bytes(head[40:48], "little") > Path(path).stat().st_size:
        return "is truncated"
    return ""
