# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files from the inventory that API server flags name, such as an authentication configuration."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core import key_order, paths
from ....module_utils._kubeadm.config import API_SERVER_VOLUME
from ..._run.host import Host
from ..charts.chart import plain
from .audit_policies import HASH_LENGTH

VARIABLE = "kubeops_api_server_files"
VOLUME = {
    "name": API_SERVER_VOLUME,
    "hostPath": paths.API_SERVER_FILES,
    "mountPath": paths.API_SERVER_FILES,
    "readOnly": True,
    "pathType": "DirectoryOrCreate",
}


def _contents(host: Host) -> Iterator[tuple[str, str, str]]:
    """Flag, path and content. A new content has a new path, so API servers restart one by one, and can roll back."""
    for flag, given in sorted((host.get(VARIABLE) or {}).items()):
        inline = isinstance(given, Mapping)
        text = json.dumps(plain(given), indent=2, sort_keys=True) + "\n" if inline else host.read(str(given))
        yield flag, f"{paths.API_SERVER_FILES}/{flag}-{hashlib.sha256(text.encode()).hexdigest()[:HASH_LENGTH]}", text


def in_use(host: Host, path: str, text: str) -> str:
    """The path for the flag: that of the API servers' current file, if only the order of its keys differs.

    Every control plane node must have that file. Joining nodes copy it from one of them.
    """
    nodes = [host.node_of(name).get("kubernetes") for name in host.group("control_plane")]
    seen = [node.get("api_server_files") or {} for node in nodes if node and node.get("state") != "absent"]
    earlier = [old for old in seen[0] if old != path and _stem(old) == _stem(path)] if seen else []
    wanted = key_order.fingerprint(text) if earlier else ""
    return next((old for old in earlier if wanted and all(node.get(old) == wanted for node in seen)), path)


def _stem(path: str) -> str:
    return path.rpartition("-")[0]


def files(host: Host) -> list[dict[str, Any]]:
    """Entries for managed_files. Webhook configurations and token files contain credentials."""
    return [{"path": path, "content": text, "mode": "0600", "secret": True} for __, path, text in _contents(host)]


def added_to(host: Host, component: dict[str, Any]) -> dict[str, Any]:
    """The API server's extra_args and extra_volumes, with those for the files.

    The component may have the live cluster's flags. Those of earlier files stay only while the variable is not set.
    """
    unset = host.get(VARIABLE) is None
    flags = {flag: value for flag, value in component["extra_args"].items() if unset or not _is_ours(flag, value)}
    flags.update({flag: in_use(host, path, text) for flag, path, text in _contents(host)})
    volumes = component["extra_volumes"]
    if any(_is_ours(flag, value) for flag, value in flags.items()):
        volumes = [VOLUME, *(volume for volume in volumes if volume.get("name") != API_SERVER_VOLUME)]
    return {**component, "extra_args": flags, "extra_volumes": volumes}


def _is_ours(flag: str, value: Any) -> bool:
    return str(value)[:-HASH_LENGTH] == f"{paths.API_SERVER_FILES}/{flag}-"
