# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The taint that keeps pods off a new node until it has passed the verification.

Pod networks, kube-proxy and the test pods tolerate every NoSchedule taint.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core.errors import KubeopsError
from .api import CONFLICT, MERGE_PATCH, ApiClient, object_path

KEY = "kubeops.io/unverified"
TAINT = {"key": KEY, "effect": "NoSchedule"}
# The kubelet flag with which the Node has the taint from its creation.
FLAG, FLAG_VALUE = "register-with-taints", f"{KEY}:NoSchedule"
ATTEMPTS = 5


def is_on(node: Mapping[str, Any]) -> bool:
    """Whether the Node has the taint."""
    return any(taint["key"] == KEY for taint in node.get("spec", {}).get("taints") or ())


def remove(client: ApiClient, node: Mapping[str, Any] | None, attempts: int = ATTEMPTS) -> bool:
    """Remove the taint from a Node; False if it has none.

    A merge patch replaces the whole list, so the resourceVersion protects taints that others change meanwhile.
    """
    if not node or not is_on(node):
        return False
    path = object_path("nodes", node["metadata"]["name"])
    change = {
        "metadata": {"resourceVersion": node["metadata"]["resourceVersion"]},
        "spec": {"taints": [taint for taint in node["spec"]["taints"] if taint["key"] != KEY]},
    }
    try:
        client.patch(path, change, MERGE_PATCH)
    except KubeopsError as error:
        if error.details.get("status") != CONFLICT or attempts <= 1:
            raise
        return remove(client, client.get(path), attempts - 1)
    return True
