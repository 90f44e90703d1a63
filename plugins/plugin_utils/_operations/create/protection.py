# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Protections that a new cluster gets without a variable. An existing cluster keeps those that it has.

Turning one on restarts components, so check_cluster names the missing ones, and the user decides when.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Literal

from ....module_utils._core import paths
from ....module_utils._core.mappings import merge
from ....module_utils._kubeadm import pod_limits
from ....module_utils._kubeadm.state import COMPLETE
from ..._inventory.schema import NODE_KUBELET
from ..._run.host import Host

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

# How many workers are asked for the kubelets' defaults, if no control plane node has them.
WITNESSES = 3


def is_new_cluster(host: Host) -> bool:
    """Whether this run creates the cluster."""
    names = host.group("control_plane")
    return bool(names) and "as_stored" not in host.live and all(_is_new(host.node_of(name)) for name in names)


def _is_new(node: NodeFacts) -> bool:
    """Also if kubeadm init was interrupted early. A host that was not checked may belong to a cluster."""
    found = node.get("kubernetes") or {"state": COMPLETE}
    markers = found.get("markers") or {}
    return found["state"] != COMPLETE and not markers.get("kubelet_config") and not markers.get("etcd_data")


def of_kubelets(host: Host, name: Literal["graceful_shutdown", "pod_limits", "serving_certificates"]) -> Any:
    """Which of the defaults called `name` the kubelets have.

    From the cluster's configuration, or from the nodes' files if that is lost or the API is down.
    """
    if "as_stored" in host.live and not host.live.get("kubelet_config_lost"):
        return host.live["as_stored"].get(name)
    if is_new_cluster(host):  # a worker may have the files of another cluster
        return None
    nodes = map(host.node_of, (*host.group("control_plane"), *host.group("workers")[:WITNESSES]))
    return next(filter(None, ((node.get("automation") or {}).get(name) for node in nodes)), None)


def encrypts(host: Host) -> bool:
    """Whether the API servers encrypt Secrets with the collection's key file, or will do so in a new cluster."""
    nodes = [host.node_of(name) for name in host.group("control_plane")]
    manifests = [(node.get("kubernetes") or {}).get("made_with") or {} for node in nodes]
    if any(manifest.get("encryption") == paths.ENCRYPTION for manifest in manifests):
        return True
    if "as_stored" in host.live:
        return bool(host.live["as_stored"].get("encryption"))
    if any(manifest.get("service_subnet") for manifest in manifests):
        return is_new_cluster(host)
    # No API server's manifest is left to tell.
    return any((node.get("automation") or {}).get("encryption_keys") for node in nodes) or is_new_cluster(host)


def signs_kubelets(host: Host) -> bool:
    """Whether kubelets request their serving certificates from the cluster, or will do so in a new cluster."""
    nodes = (host.node_of(name).get("kubernetes") or {} for name in host.group("control_plane"))
    # Without the API and the kubelet's file, only the API server's manifest is left to tell.
    is_verified = "as_stored" not in host.live and any(
        (node.get("made_with") or {}).get("kubelet_ca") == paths.CA_CERT and not node["made_with"].get("dns_domain")
        for node in nodes
    )
    return bool(of_kubelets(host, "serving_certificates")) or is_verified or is_new_cluster(host)


def limits_of_pods(host: Host) -> dict[str, Any]:
    """Fields of the cluster's KubeletConfiguration. Those of the inventory are merged over them."""
    found = dict(of_kubelets(host, "pod_limits") or (pod_limits.DEFAULTS if is_new_cluster(host) else {}))
    if pod_limits.MEMORY_MANAGER in _cluster_kubelet(host):
        return pod_limits.without(found, {pod_limits.RESERVED: {"memory": ""}})
    return found


def node_kubelet(host: Host) -> Mapping[str, Any]:
    """The node's own kubelet settings. With the memory manager, they remove the default reservation of memory."""
    fields: Mapping[str, Any] = host.get(NODE_KUBELET) or {}
    if not fields.get(pod_limits.MEMORY_MANAGER) or "memory" in (_cluster_kubelet(host).get(pod_limits.RESERVED) or {}):
        return fields
    is_reserved = limits_of_pods(host).get(pod_limits.RESERVED) == pod_limits.DEFAULTS[pod_limits.RESERVED]
    return merge({pod_limits.RESERVED: {"memory": None}}, fields) if is_reserved else fields


def _cluster_kubelet(host: Host) -> dict[str, Any]:
    """The inventory's fields."""
    extra = host.setting("kubeops_kubeadm_extra").get("KubeletConfiguration")
    return merge(host.setting("kubeops_kubelet_config"), extra or {})
