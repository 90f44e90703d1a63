# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Addresses that the IPAM plugin host-local has reserved for pod sandboxes that no longer exist. Read-only.

It keeps one file for each address, which starts with the sandbox's id. See plugins/ipam/host-local/backend/disk in
https://github.com/containernetworking/plugins
"""

from __future__ import annotations

import json
import re
from contextlib import suppress
from pathlib import Path

from ..._core import files
from ..._host.runtime import cri
from ..verify import paths

CONFIGURATIONS = "/etc/cni/net.d"
DATA = "/var/lib/cni/networks"
# The files that a runtime loads: https://github.com/containerd/go-cni, loadFromConfDir.
SUFFIXES = (".conf", ".conflist", ".json")
_ADDRESS = re.compile(r"[\d.]+|[\da-f]*:[\da-f:]+")


def configurations() -> list[Path]:
    """The CNI configuration files. The runtime uses the first."""
    return sorted(path for path in Path(CONFIGURATIONS).glob("*") if path.name.endswith(SUFFIXES))


def network_name() -> str:
    """The name in the configuration that the runtime uses; empty without a valid one."""
    try:
        return str(json.loads(configurations()[0].read_bytes())["name"])
    except (OSError, ValueError, LookupError, TypeError):
        return ""


def find(runtime: cri.Client) -> dict[Path, str]:
    """The files with their content. Raises KubeopsError if the runtime cannot list its sandboxes."""
    reserved = _reservations()
    known = {sandbox.id for sandbox in runtime.sandboxes()} if reserved else set()
    unknown = {path: text for path, text in reserved.items() if known.isdisjoint(text.split()[:1])}
    used = in_use() if unknown else set()
    return {path: text for path, text in unknown.items() if path.name not in used}


def _reservations() -> dict[Path, str]:
    """Only those of the pod network: others can belong to Podman or nerdctl."""
    try:
        config = json.loads(configurations()[0].read_bytes())
        given = ((plugin.get("ipam") or {}).get("dataDir") for plugin in config.get("plugins", [config]))
        directory = Path(next(filter(None, given), DATA), config["name"])
    except (OSError, ValueError, LookupError, AttributeError, TypeError):
        return {}  # without a valid configuration, no address is requested
    texts = {path: files.read_text(str(path)) for path in directory.glob("*") if _ADDRESS.fullmatch(path.name)}
    return {path: text for path, text in texts.items() if text is not None}


def in_use() -> set[str]:
    """The addresses of all processes. A runtime that has lost its state does not list pods that are still running."""
    found: dict[Path, set[str]] = {}
    for process in Path("/proc").glob("[0-9]*"):
        with suppress(OSError):  # the process has exited
            namespace = (process / "ns" / "net").readlink()
            if namespace not in found:
                found[namespace] = paths.addresses(process / "net")
    return {address for addresses in found.values() for address in addresses}
