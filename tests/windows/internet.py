# SPDX-License-Identifier: GPL-3.0-or-later
"""The downloads that the simulated server can reach. All other URLs return 404."""

from __future__ import annotations

import gzip
import hashlib
import io
import re
import tarfile
from collections.abc import Iterable

# The newest patch release that is served for each minor version.
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import newest, pin
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import numbers

from .machine import FailureError

KUBERNETES = {33: 4, 34: 12, 35: 9, 36: 5, 37: 1}
CONTAINERD = {minor: numbers(newest("containerd", f"2.{minor}"))[2] for minor in range(5)}
KUBERNETES_URL = re.compile(
    r"https://dl\.k8s\.io/(?:release/)?v1\.(\d+)\.(\d+)/bin/windows/amd64/"
    r"(kubeadm|kubectl|kubelet|kube-proxy|kube-log-runner)\.exe"
)
CONTAINERD_URL = re.compile(
    r"https://github\.com/containerd/containerd/releases/download/v2\.(\d+)\.(\d+)/containerd-2\.\1\.\2-windows-amd64\.tar\.gz"
)
FLANNEL_URLS = (
    pin("windows-flanneld").url,
    pin("windows-flannel").url,
)
CNI_URL = pin("windows-cni-plugins").url


def get(url: str) -> bytes:
    """The content of a release file, or of its checksum file."""
    file, __, ending = url.rpartition(".")
    if ending == "sha256" and KUBERNETES_URL.fullmatch(file):
        return hashlib.sha256(get(file)).hexdigest().encode()
    if ending == "sha256sum" and CONTAINERD_URL.fullmatch(file):
        return f"{hashlib.sha256(get(file)).hexdigest()}  {file.rpartition('/')[2]}\n".encode()
    if url in FLANNEL_URLS or _released(KUBERNETES_URL.fullmatch(url), KUBERNETES):
        return f"content of {url}\n".encode()
    if _released(CONTAINERD_URL.fullmatch(url), CONTAINERD):
        return archive((f"bin/{name}.exe" for name in ("containerd", "containerd-shim-runhcs-v1", "ctr")), url)
    if url == CNI_URL:
        return archive((f"./{name}.exe" for name in ("host-local", "win-bridge", "win-overlay")), url)
    raise FailureError(f"Error downloading '{url}': The remote server returned an error: (404) Not Found.")


def _released(found: re.Match[str] | None, newest: dict[int, int]) -> bool:
    return found is not None and int(found[2]) <= newest.get(int(found[1]), -1)


def archive(names: Iterable[str], origin: str) -> bytes:
    """A reproducible tar.gz. Each file contains its name and the origin, which has the version."""
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode="w") as tar:
        for name in names:
            content, member = f"{name} of {origin}\n".encode(), tarfile.TarInfo(name)
            member.size = len(content)
            tar.addfile(member, io.BytesIO(content))
    return gzip.compress(plain.getvalue(), mtime=0)
