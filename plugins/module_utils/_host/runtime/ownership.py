# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes a container runtime's configuration: whether this collection wrote it, and its drop-in files."""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from ..._core import files
from .. import nvidia
from ..files.model import MARKER
from .handlers import KINDS
from .model import DROP_INS

if TYPE_CHECKING:
    from ..._core.node_model import Runtime

# The file of each runtime that files.py always writes, with the marker in its first line.
WRITTEN = {
    "containerd": "/etc/containerd/config.toml",
    "crio": "/etc/crio/crio.conf.d/10-kubeops.conf",
    "docker": "/etc/systemd/system/cri-docker.service.d/10-kubeops.conf",
}
# Kubespray limits the open files of containers with this OCI specification, which it generates on each node.
_BASE_SPEC = re.compile(r'runtimes\.runc\][^\[]*base_runtime_spec = "(/etc/containerd/cri-base\.json)"')
# The PATH of systemd's services. CRI-O's packages have their own binaries, which are given to it by path.
SERVICE_PATH = ("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")
CRIO_PATH = ("/usr/libexec/crio", *SERVICE_PATH, "/opt/kata/bin")
_CRI_PLUGIN = re.compile(r"^[^#\n]*io\.containerd\.grpc\.v1\.cri", re.MULTILINE)


def managed(name: str) -> bool:
    """Whether this collection wrote the configuration of this runtime.

    NVIDIA's GPU Operator edits containerd's file, which removes the marker, and Docker's daemon.json, which has none.
    """
    if name == "docker" and nvidia.has_operator():
        return False
    return MARKER in (files.read_text(WRITTEN[name]) or "").partition("\n")[0]


def configured() -> bool:
    """Whether this collection has ever configured the runtime, even if that file was lost or replaced since.

    Not on a node of the GPU Operator, where a replaced file is no damage.
    """
    return not nvidia.has_operator() and MARKER in (files.read_text("/etc/crictl.yaml") or "")


def drop_ins(pattern: str = DROP_INS) -> str:
    """The state of containerd's drop-in files: imported, ignored, or none if there are neither files nor an import."""
    if pattern in (files.read_text(WRITTEN["containerd"]) or ""):
        return "imported"
    return "ignored" if _matching(pattern) else "none"


def cri_drop_ins(pattern: str = DROP_INS) -> list[str]:
    """The drop-in files that configure the CRI plugin of containerd 1.x."""
    return [path for path in _matching(pattern) if _CRI_PLUGIN.search(files.read_text(path) or "")]


def _matching(pattern: str) -> list[str]:
    return sorted(str(path) for path in Path(pattern).parent.glob(Path(pattern).name) if path.is_file())


def programs(runtime: str, paths: Sequence[str] = ()) -> dict[str, str]:
    """Where the binaries of extra runtimes are, of those that are installed. paths: more of them."""
    names = {"conmon", *paths, *(name for kind in KINDS.values() for name in (kind.binary, kind.shim) if name)}
    search = os.pathsep.join(CRIO_PATH if runtime == "crio" else SERVICE_PATH)
    return {name: found for name in sorted(names) if (found := shutil.which(name, path=search))}


def base_spec() -> Runtime:
    """The fact base_spec, if containerd starts containers from Kubespray's specification."""
    found = _BASE_SPEC.search(files.read_text(WRITTEN["containerd"]) or "")
    return {"base_spec": found[1]} if found and Path(found[1]).exists() else {}
