# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the local API server reports. Read-only."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any

from ..._core import clock, side_by_side
from ..._core.errors import KubeopsError
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kube.drain import extended
from ..._kubeadm import logs
from ..._kubeadm.privileged import privileged
from ..._kubeadm.probe import READY_SECONDS
from .. import state
from ..job import controllers
from ..verify import probe
from ..verify.model import SeenNode, node_from_api
from .model import NodeObject


def collect(earlier: Sequence[str] = ()) -> dict[str, Any]:
    """The Nodes and, if whole is true, the parts of cluster.py.

    If the API server is not ready, only ready and seen (the reason) are returned. A part that cannot be read is left
    out, with the reason in notes.

    earlier: URLs of the API servers before this one in the run. The first that works reads the whole cluster.
    """
    with privileged() as client:
        # One slow response from etcd fails /readyz, so only a lasting HTTP error counts.
        reason = clock.watch(partial(_why_not_ready, client), lambda seen: not seen.startswith("HTTP"), READY_SECONDS)
        api = state.ClusterState.of(client)
        if reason:
            return {"ready": False, "seen": reason}
        parts: dict[str, Callable[[ApiClient], Any]] = {"nodes": _nodes, "steady_leader": controllers.steady_leader}
        if whole := _is_first(api, earlier):
            from . import cluster  # noqa: PLC0415 - slow to compile

            parts.update(cluster.parts())
        found, missing = side_by_side.read({name: partial(part, api) for name, part in parts.items()}, len(parts))
        notes = {name: logs.entry(0, text)["text"] for name, text in missing.items()}
        return {
            "ready": True,
            "seen": "",
            "whole": whole,
            "url": api.url,
            "notes": {**notes, **(found.get("job") or {}).get("notes", {})},
            **{name: found[name] for name in found if name not in missing},
        }


def _is_first(api: ApiClient, earlier: Sequence[str]) -> bool:
    return all(_why_not_ready(api.at(url)) for url in earlier)


def _why_not_ready(api: ApiClient) -> str:
    """Empty if the API server works. It can report ready for a while after etcd has lost its quorum."""
    ready = probe.api_server(api, api.url.partition("//")[2]).ready
    if not ready.ready:
        return ready.reason
    try:
        answer = state.get(api, api.url + object_path("namespaces", "default"))
    except KubeopsError as error:
        return str(error)
    return "" if answer.status < 500 else f"HTTP {answer.status}: {answer.text[:200]}"


def _nodes(api: ApiClient) -> dict[str, NodeObject]:
    found = api.items(object_path("nodes", ""))
    return {item["metadata"]["name"]: node_summary(item, node_from_api(item)) for item in found}


def node_summary(item: Mapping[str, Any], seen: SeenNode) -> NodeObject:
    """The fields of a Node that the rules use."""
    taints = item.get("spec", {}).get("taints", ())
    return {
        "ready": seen.ready.ready,
        "reason": seen.ready.reason,
        "pressures": list(seen.pressures),
        "taints": [f"{taint['key']}:{taint['effect']}" for taint in taints],
        "unschedulable": bool(item.get("spec", {}).get("unschedulable")),
        "missing_resources": extended.missing(item),
        "addresses": list(api_object.internal_ips(item)),
        "pod_cidrs": list(item.get("spec", {}).get("podCIDRs") or ()),
    }
