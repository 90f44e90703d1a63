# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Findings about a kubelet unit or binaries that another tool installed, for preflight and upgrades (pure).

Each function takes the section installation of a node's facts, which is empty if it could not be read.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import PurePosixPath
from typing import Any

from ...module_utils._core import paths
from ...module_utils._core.finding import ERROR, WARNING, Finding
from ...module_utils._core.runner import EXTRA_PATHS

Seen = Mapping[str, Any]

PACKAGES_BIN_DIR = "/usr/bin"
PAGE = "docs/adopting_a_cluster.md#kubelets-with-their-own-unit"


def unread(rule: str, host: str, seen: Seen) -> Iterator[Finding]:
    """Only a warning, because everything else works on such a node."""
    if seen.get("unread"):
        where = seen["config"] if paths.KUBELET_CONFIG in seen["unread"] and seen["config"] else seen["unit"]
        message = (
            f"the kubelet does not read {' or '.join(seen['unread'])}. Kubelet settings that the inventory, a "
            "hardening profile or an upgrade writes there have no effect on this node"
        )
        yield Finding(
            rule, WARNING, message, f"make such changes in {where} and restart the kubelet; see {PAGE}", (host,)
        )


def would_lose_settings(seen: Seen, bundle: bool = False) -> bool:
    """Whether installing kubeadm's drop-in would switch the kubelet to another configuration file.

    A bundle also replaces the unit in the directory of packages, whose variables a later drop-in may use.
    """
    if paths.KUBELET_CONFIG not in seen.get("unread", ()) or seen["kubeadm_drop_in"]:
        return False
    return not seen.get("start_overridden") or (bundle and seen["unit"].endswith("/lib/systemd/system/kubelet.service"))


def replaced(rule: str, host: str, seen: Seen, fix: str) -> Finding:
    """The finding for would_lose_settings on a node that has joined."""
    message = (
        f"this run would install kubeadm's drop-in for {seen['unit']}. The kubelet would then read "
        f"{paths.KUBELET_CONFIG}, and lose the settings in {seen['config'] or 'its unit'}"
    )
    return Finding(rule, ERROR, message, f"{fix}; see {PAGE}", (host,))


def shadowing(seen: Seen, directory: str) -> dict[str, str]:
    """The paths of kubeadm and kubelet that modules would run instead of those installed in this directory."""
    directory = str(PurePosixPath(directory))
    earlier = EXTRA_PATHS[: EXTRA_PATHS.index(directory)] if directory in EXTRA_PATHS else EXTRA_PATHS
    found = {name: _elsewhere(seen, name, f"{directory}/{name}") for name in ("kubeadm", "kubelet")}
    return {name: path for name, path in found.items() if str(PurePosixPath(path).parent) in earlier}


def other_kubelet(seen: Seen, directory: str) -> str:
    """The binary that the unit starts, unless it is the one in this directory."""
    return _elsewhere(seen, "unit", str(PurePosixPath(directory, "kubelet")))


def _elsewhere(seen: Seen, name: str, wanted: str) -> str:
    found = seen.get("binaries", {}).get(name)
    # /bin is a link to /usr/bin on all supported systems.
    same = (wanted, f"/usr{wanted}")
    return str(found["path"]) if found and found["path"] not in same and found["real"] not in same else ""
