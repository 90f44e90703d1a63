# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads which bundle files are installed on this node."""

from __future__ import annotations

import platform
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from ..._core import paths
from ..._core.errors import KubeopsError
from ..._core.files import read_text, sha256
from ..._core.runner import Runner
from ..runtime import cri
from . import index
from .index import Fingerprint, Index, Known
from .manifest import BundleFile
from .plan import VERSIONED, Layout, Observed, is_archive, parse_kubernetes_version

RUNTIME_SECONDS = 60.0
MACHINES = {"x86_64": "amd64", "aarch64": "arm64", "armv7l": "arm", "ppc64le": "ppc64le", "s390x": "s390x"}


def node_arch() -> str:
    """This node's architecture, as Kubernetes names it."""
    return MACHINES.get(platform.machine(), platform.machine())


@dataclass
class Probe:
    """Inspects the node, and adds every file that it hashes to `index`."""

    runner: Runner
    layout: Layout
    socket: str
    index: Index

    @classmethod
    def start(cls, runner: Runner, layout: Layout, socket: str) -> Probe:
        return cls(runner, layout, socket, index.loads(read_text(index.PATH)))

    def observe(self, files: Sequence[BundleFile]) -> Observed:
        plain = [file for file in files if file.kind != "image" and not is_archive(file)]
        hashes = {self.layout.target(file): self.hash(self.layout.target(file)) for file in plain}
        known = {path: value for path, value in hashes.items() if value}
        return Observed(
            hashes=known,
            archives={file.name: found for file in files if is_archive(file) for found in self._archive(file)},
            images=self.images() if any(file.kind == "image" for file in files) else {},
            versions=self._other_versions(plain, known),
            in_cluster=Path(paths.KUBELET_CONF).exists(),  # written at the end of the kubelet's bootstrap
        )

    def hash(self, path: str) -> str | None:
        """The sha256 of an installed file; None if it is missing."""
        try:
            found = fingerprint(path)
        except (FileNotFoundError, NotADirectoryError):
            return None
        digest = self.index.known_hash(path, found) or sha256(path)
        if digest:
            self.index.files[path] = Known(found, digest)
        return digest

    def remember(self, path: str, digest: str) -> None:
        """Record the hash of a file that was just written."""
        self.index.files[path] = Known(fingerprint(path), digest)

    def _archive(self, file: BundleFile) -> list[str]:
        """The archive's hash, if all its extracted files are unmodified."""
        archive = self.index.archives.get(file.name)
        if archive is None or not archive.members:
            return []
        whole = all(self.hash(path) == digest for path, digest in archive.members.items())
        return [archive.sha256] if whole else []

    def images(self) -> dict[str, str] | None:
        """Images of the runtime; None if it is not responding."""
        try:
            return cri.Client(self.socket, RUNTIME_SECONDS).images()
        except KubeopsError:
            return None

    def uses_overlayfs(self) -> bool:
        """Whether containerd unpacks the kubelet's images with that snapshotter (plugins/cri/images/plugin.go)."""
        try:
            return cri.Client(self.socket, RUNTIME_SECONDS).image_store().endswith(".snapshotter.v1.overlayfs")
        except KubeopsError:
            return False

    def _other_versions(self, files: Sequence[BundleFile], hashes: dict[str, str]) -> dict[str, str]:
        versions = {}
        for file in files:
            path = self.layout.target(file)
            if file.name in VERSIONED and path in hashes and hashes[path] != file.sha256:
                versions[file.name] = self._version(file.name, path)
        return versions

    def _version(self, name: str, path: str) -> str:
        words = {"kubeadm": ["version", "-o", "short"], "kubelet": ["--version"], "kubectl": ["version", "--client"]}
        try:
            return parse_kubernetes_version(self.runner.run([path, *words[name]], check=False, timeout=30).stdout)
        except KubeopsError:
            return ""  # It does not start, so it is incomplete and must be replaced.


def fingerprint(path: str) -> Fingerprint:
    seen = Path(path).stat()
    return Fingerprint(seen.st_ino, seen.st_size, seen.st_mtime_ns, seen.st_ctime_ns)
