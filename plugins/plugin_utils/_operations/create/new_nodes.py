# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides which nodes join with the startup taint, and how they get it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._kube import startup_taint
from ....module_utils._kubeadm.state import ABSENT, COMPLETE
from ..._inventory.cluster_nodes import node_names
from ..._run.host import Host

OWN_TAINTS = (startup_taint.FLAG, "registerWithTaints", "'taints'")


def cluster_is_new(host: Host) -> bool:
    """Whether every control plane node was empty when this run observed it."""
    states = (host.node_of(name).get("kubernetes", {}).get("state") for name in host.group("control_plane"))
    return bool(host.group("control_plane")) and all(state == ABSENT for state in states)


def are_tainted(host: Host, verified_later: bool) -> bool:
    """Whether nodes that join in this play get the taint.

    Not while the cluster lacks a pod network or DNS: their pods may need the new nodes, and verification needs them.
    verified_later: whether cluster_verify runs after this play. Nothing else would remove the taint.
    """
    in_service = host.live.get("in_service")
    return bool(verified_later and in_service and host.get("cluster_verify_depth") != "quick")


def with_taint(host: Host, node: Mapping[str, Any], patches: Sequence[Mapping[str, str]]) -> dict[str, Any]:
    """The option node of kubeadm_join, with the kubelet flag that registers the taint.

    The flag would override the user's own registration taints. Such a node is tainted right after its join instead.
    """
    names = ("kubeops_kubelet_config", "kubeops_kubeadm_extra")
    settings = str([node["kubelet_extra_args"], patches, *map(host.get, names)])
    if any(word in settings for word in OWN_TAINTS):
        return dict(node)
    return {**node, "kubelet_extra_args": {**node["kubelet_extra_args"], startup_taint.FLAG: startup_taint.FLAG_VALUE}}


def unverified(host: Host, names: Sequence[str], verified_later: bool) -> list[str]:
    """The Nodes of those hosts that have just joined, if they must have the taint."""
    if not are_tainted(host, verified_later) or host.get("ansible_check_mode"):
        return []
    joined = [name for name in names if host.node_of(name).get("kubernetes", {}).get("state", COMPLETE) != COMPLETE]
    return node_names(joined, host.hostvars)
