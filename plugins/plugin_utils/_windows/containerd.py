# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""containerd on Windows: its files and its service (pure).

https://github.com/containerd/containerd/blob/main/internal/cri/config/config_windows.go
"""

from __future__ import annotations

import subprocess
from collections.abc import Mapping
from typing import Any

from ...module_utils._core.mappings import merge
from ...module_utils._host.files.model import MARKER
from ...module_utils._host.runtime import mirrors
from ...module_utils._host.runtime.files import registry
from ...module_utils._host.runtime.toml import dumps
from . import layout
from .model import Service, Worker

HEADER = f"# {MARKER}\n"
# containerd keeps the log open in append mode, so it can be truncated but not renamed.
ROTATION = f"""{HEADER}$log = '{layout.CONTAINERD_LOG}'
if ((Test-Path -LiteralPath $log) -and (Get-Item -LiteralPath $log).Length -gt 50MB) {{
    Copy-Item -LiteralPath $log -Destination "$log.1" -Force
    $stream = [System.IO.File]::Open($log, 'Open', 'Write', 'ReadWrite')
    try {{ $stream.SetLength(0) }} finally {{ $stream.Dispose() }}
}}
"""


def files(worker: Worker) -> dict[str, str]:
    """File contents by path."""
    found = {layout.CONTAINERD_CONFIG: HEADER + dumps(merge(_config(worker), worker.containerd_config))}
    found[layout.ROTATION] = ROTATION
    return {**found, **mirror_files(worker.mirrors)}


def mirror_files(registries: Mapping[str, Any]) -> dict[str, str]:
    """The hosts.toml and CA certificates of each registry, by path. Raises ValueError for an invalid mirror."""
    found = {}
    for name, entries in registries.items():
        listed = mirrors.mirrors(name, entries)
        directory = registry_directory(name)
        found[f"{directory}\\hosts.toml"] = HEADER + dumps(mirrors.containerd_hosts(name, listed))
        authorities = {mirrors.ca_file(mirror): mirror.ca for mirror in listed if mirror.ca}
        found.update({f"{directory}\\{file}": f"{HEADER}{text.strip()}\n" for file, text in authorities.items()})
    return found


def registry_directory(name: str) -> str:
    """The directory of a registry's hosts.toml. hostPaths in config_windows.go removes the colon."""
    return f"{layout.REGISTRIES}\\{mirrors.containerd_directory(name).replace(':', '')}"


def _config(worker: Worker) -> dict[str, Any]:
    """For containerd 2.1 and newer. It has no runtimes section, so containerd keeps its defaults for Windows."""
    images = {
        "pinned_images": {"sandbox": worker.sandbox_image},
        "registry": registry(worker.auth, layout.slashes(layout.REGISTRIES)),
    }
    cni = {"bin_dirs": [layout.slashes(layout.CNI_BIN_DIR)], "conf_dir": layout.slashes(layout.CNI_CONFIG)}
    plugins = {"io.containerd.cri.v1.images": images, "io.containerd.cri.v1.runtime": {"cni": cni}}
    return {"version": 3, "plugins": plugins}


def service(worker: Worker) -> Service:
    """The service that `containerd --register-service` creates (service_windows.go), which is not idempotent."""
    command = [layout.CONTAINERD_BINARY, "--run-service", f"--log-file={layout.CONTAINERD_LOG}"]
    environment = [f"{name}={value}" for name, value in worker.proxies.items() if value]
    return Service("containerd", "containerd", subprocess.list2cmdline(command), (), environment)
