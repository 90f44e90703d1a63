# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory's names and addresses of each kubelet, in a ConfigMap that control plane nodes approve CSRs with.

A kubelet cannot write it, unlike the addresses of its Node.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import Any

from .._core.plan import Step
from .._host.hardening.profiles import KUBELET_CA
from .._kube.api import MERGE_PATCH, ApiClient, config_map_data, object_path
from .kubelet_serving import Wanted

NAME, NAMESPACE = "kubeops-kubelet-names", "kube-system"
PATH = object_path("configmaps", NAME, NAMESPACE)
# Set before the kubelets change. It tells an interrupted change from a cluster that has never verified its kubelets.
VERIFY = "kubeops.io/verify-kubelets"


def read(api: ApiClient) -> dict[str, Wanted]:
    """The listed nodes by name."""
    return {name: Wanted(name, tuple(text.split())) for name, text in config_map_data(api, NAME).items()}


def trusted(api: ApiClient, nodes: Sequence[Wanted], reported: Collection[str]) -> list[Wanted]:
    """An address that only the kubelet has reported never replaces a listed one: it could be the API server's."""
    listed = read(api) if reported else {}
    return [
        replace(node, addresses=tuple(text for text in listed[node.name].addresses if text not in node.extra_names))
        if node.name in reported and node.name in listed
        else node
        for node in nodes
    ]


def publish(api: ApiClient, nodes: Sequence[Wanted], *, verify: bool, act: bool) -> list[Step]:
    """Add or update these nodes, and keep the others. verify: record that the API servers are to verify kubelets."""
    found = api.get(PATH)
    listed = (found or {}).get("data") or {}
    wanted = {node.name: " ".join((*node.addresses, *node.extra_names)) for node in nodes}
    changed = {name: text for name, text in wanted.items() if listed.get(name) != text}
    steps = [Step("write", f"ConfigMap {NAME}", "the control plane approves kubelet CSRs with it")] if changed else []
    if verify and not _is_requested(found):
        steps.append(Step("restart", "kube-apiserver", "to verify kubelets, once all of them have certificates"))
    body = {"metadata": {"name": NAME, "annotations": {VERIFY: "true"} if verify else {}}, "data": changed}
    if steps and act and api.patch(PATH, body, MERGE_PATCH) is None:
        api.create(object_path("configmaps", "", NAMESPACE), body)
    return steps


def forget(api: ApiClient, name: str) -> None:
    """Remove a node. Its client certificate stays valid, and its address may be given to another machine."""
    api.patch(PATH, {"data": {name: None}}, MERGE_PATCH)


def awaits_verification(api: ApiClient) -> bool:
    """Whether the API servers are to verify kubelets, and do not yet."""
    return _is_requested(api.get(PATH)) and KUBELET_CA not in "".join(config_map_data(api, "kubeadm-config").values())


def _is_requested(config_map: Mapping[str, Any] | None) -> bool:
    return VERIFY in ((config_map or {}).get("metadata", {}).get("annotations") or {})
