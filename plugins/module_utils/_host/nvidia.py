# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes NVIDIA's driver, container toolkit and GPU Operator on a node.

It only reads files. nvidia-smi would load the driver, and can hang on a failed GPU.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING

from .._core import files
from .bundle import index
from .packages import repositories, sources

if TYPE_CHECKING:
    from .._core.node_model import Nvidia

REPOSITORY = repositories.NVIDIA
# The binaries of the package nvidia-container-toolkit-base.
BINARIES = ("nvidia-container-runtime", "nvidia-ctk", "nvidia-cdi-hook")
CTK = "/usr/bin/nvidia-ctk"
# Where the Operator installs its own toolkit: cmd/nvidia-ctk-installer/main.go in NVIDIA/nvidia-container-toolkit.
OPERATOR = "/usr/local/nvidia/toolkit"
UNITS = "/etc/systemd/system"
CDI_SERVICE, CDI_WATCH = "kubeops-nvidia-cdi.service", "kubeops-nvidia-cdi-refresh.path"
FROM_REPOSITORY, FROM_BUNDLE, FROM_ELSEWHERE = "repository", "bundle", "other"
_LIBRARIES = ("usr/lib/*-linux-gnu/libnvidia-ml.so.1", "usr/lib64/libnvidia-ml.so.1")
_VERSION = re.compile(r"\b\d{3,}(?:\.\d+)+\b")


def has_operator(root: str = "/") -> bool:
    """Whether the GPU Operator has configured the container runtime. This also holds while its pods are down."""
    return any(Path(f"{root}{OPERATOR}").glob("nvidia-container-runtime*"))


def observe(root: str = "/") -> Nvidia:
    """The fact nvidia."""
    libraries = [path.resolve() for pattern in _LIBRARIES for path in sorted(Path(root).glob(pattern)) if path.exists()]
    return {
        "module": _version((files.read_text(f"{root}/proc/driver/nvidia/version") or "").partition("\n")[0]),
        "library": _version(libraries[0].name) if libraries else "",
        "gpus": len(list(Path(root).glob("proc/driver/nvidia/gpus/*"))),
        "smi": any(Path(root, directory, "nvidia-smi").exists() for directory in ("usr/bin", "usr/sbin")),
        "toolkit": _toolkit(root),
        "configured": Path(f"{root}{UNITS}", CDI_SERVICE).exists(),
        "operator": has_operator(root),
    }


def _version(text: str) -> str:
    found = _VERSION.search(text)
    return found[0] if found else ""


def _toolkit(root: str) -> str:
    if not all(Path(root, "usr/bin", name).exists() for name in BINARIES):
        return ""
    if any(any(Path(f"{root}{directory}").glob(f"{REPOSITORY}.*")) for directory in (sources.APT, sources.DNF)):
        return FROM_REPOSITORY
    return FROM_BUNDLE if CTK in index.loads(files.read_text(f"{root}{index.PATH}")).files else FROM_ELSEWHERE


def driver_problem(facts: Nvidia) -> str:
    """Why containers cannot use a GPU; empty if the driver is ready (pure)."""
    if not facts["library"]:
        return "the NVIDIA driver's libraries are not installed"
    if not facts["smi"]:
        return f"the NVIDIA driver {facts['library']} is installed without nvidia-smi"
    if not facts["module"]:
        return f"the NVIDIA driver {facts['library']} is installed, but its kernel module is not loaded"
    if facts["module"] != facts["library"]:
        return f"the NVIDIA driver {facts['library']} is installed, but the kernel still runs {facts['module']}"
    return "" if facts["gpus"] else f"the NVIDIA driver {facts['module']} has found no GPU"
