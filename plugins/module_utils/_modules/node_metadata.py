# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module node_metadata."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core import clock
from .._core.errors import KubeopsError
from .._core.module_call import Call
from .._kube import api, metadata, startup_taint

# kubeadm join exits shortly before the kubelet registers its Node.
REGISTRATION_SECONDS = 30.0
OPTIONS: dict[str, Any] = {"nodes": {"type": "dict", "required": True}}


def run(module: Call) -> dict[str, Any]:
    """Compare every Node with what is wanted, and patch those that differ."""
    before, after, patched = {}, {}, []
    with api.admin() as client:
        client.require_healthy()
        for name, wanted in sorted(module.params["nodes"].items()):
            node = _node(client, name, wanted, module.check_mode)
            startup = [startup_taint.TAINT] if wanted.get("unverified") else []
            change = metadata.patch(node, wanted.get("labels") or {}, wanted.get("taints"), startup)
            if not change:
                continue
            patched.append(name)
            before[name], after[name] = metadata.summary(node), metadata.applied(node, change)
            if not module.check_mode:
                client.patch(api.object_path("nodes", name), change, api.MERGE_PATCH)
    return {"changed": bool(patched), "patched": patched, "diff": {"before": before, "after": after}}


def _node(client: api.ApiClient, name: str, wanted: Mapping[str, Any], check_mode: bool) -> dict[str, Any]:
    needed = not check_mode and (wanted.get("labels") or wanted.get("taints") or wanted.get("unverified"))
    path = api.object_path("nodes", name)
    node = clock.watch(lambda: client.get(path), bool, REGISTRATION_SECONDS if needed else 0.0)
    if node or not needed:
        return node or {"metadata": {}}
    raise KubeopsError(
        f"the cluster has no Node {name}",
        seen=f"labels or taints are configured for it, but {client.url} does not list it",
        fix="join the node first, or correct kubeops_node_name",
    )
