# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian packages of the bundle's binaries, with the names and dependencies of the community's.

https://github.com/kubernetes/release/tree/master/cmd/krel/templates/latest
"""

from __future__ import annotations

import json
import tarfile
from pathlib import Path
from typing import Any

from tests.package_repository import Package

from .cluster import BUNDLE
from .plain_kubeadm import DROP_IN, UNIT

UNITS = "usr/lib/systemd/system"


def bundled(kind: str, name: str = "", version: str = "") -> Path:
    """The newest file of the bundle of that kind."""
    files: list[dict[str, Any]] = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    found = [
        file
        for file in files
        if file["kind"] == kind and name in ("", file["name"]) and version in ("", file["version"].lstrip("v"))
    ]
    return BUNDLE / str(found[-1]["path"])


def plugins(directory: Path) -> dict[str, str | Path]:
    """The CNI plugins by installed path."""
    with tarfile.open(bundled("cni_plugins")) as archive:
        archive.extractall(directory, filter="data")
    return {f"opt/cni/bin/{path.name}": path for path in directory.iterdir() if path.stat().st_mode & 0o100}


def packages(version: str, cni: dict[str, str | Path]) -> list[Package]:
    """What the repository of a minor has: the programs of one patch, and the tools that go with them."""
    minor = version.rpartition(".")[0]
    programs = {name: bundled("binary", name, version) for name in ("kubeadm", "kubelet", "kubectl")}
    kubelet: dict[str, str | Path] = {
        "usr/bin/kubelet": programs["kubelet"],
        f"{UNITS}/kubelet.service": UNIT,
        "etc/default/kubelet": "KUBELET_EXTRA_ARGS=\n",
        "var/lib/kubelet/.kubelet-keep": "",
        "etc/kubernetes/manifests/.kubelet-keep": "",
    }
    needed = "iptables (>= 1.4.21), kubernetes-cni (>= 1.2.0), mount, util-linux"
    kubeadm: dict[str, str | Path] = {
        "usr/bin/kubeadm": programs["kubeadm"],
        f"{UNITS}/kubelet.service.d/10-kubeadm.conf": DROP_IN,
    }
    return [
        Package("kubeadm", f"{version}-1.1", kubeadm),
        Package("kubelet", f"{version}-1.1", kubelet, needed, ["etc/default/kubelet"]),
        Package("kubectl", f"{version}-1.1", {"usr/bin/kubectl": programs["kubectl"]}),
        Package("cri-tools", f"{minor}.0-1.1", {"usr/share/doc/cri-tools/README": "No test runs crictl.\n"}),
        Package("kubernetes-cni", f"{minor}.0-1.1", {**cni, "etc/cni/net.d/.kubernetes-cni-keep": ""}),
    ]
