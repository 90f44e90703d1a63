# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the host for kubeadm init from the state of the control plane nodes (pure)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from ....module_utils._kubeadm import state

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Kubernetes


@dataclass(frozen=True)
class Choice:
    """Where to run kubeadm init.

    Attributes:
        init_host: host to initialise the cluster on, empty when there is nothing to initialise
            or when not every control plane could be observed (kubeadm join then finds the
            cluster, or says that nobody answers).
        refusal: why nothing may be done, empty when something may.
    """

    init_host: str = ""
    refusal: str = ""


def choose(order: Sequence[str], observed: Mapping[str, Kubernetes]) -> Choice:
    """Choose among the control plane nodes.

    order is the group in inventory order; observed holds ``kubeops_node.kubernetes`` of the reachable hosts. A cluster
    is bootstrapped only if no control plane node has one, or if an interrupted kubeadm init is resumed.
    """
    seen = {host: observed[host] for host in order if host in observed}
    complete = [host for host in seen if _is_control_plane(seen[host], state.COMPLETE)]
    if complete:
        return Choice(refusal=_different_clusters(complete, seen) or _none_healthy(complete, seen))
    unobserved = [host for host in order if host not in seen]
    partial = [host for host in seen if seen[host]["state"] == state.PARTIAL]
    if partial:
        return _choose_partial(partial, seen, unobserved)
    return Choice() if unobserved else Choice(init_host=order[0] if order else "")


def _choose_partial(partial: Sequence[str], seen: Mapping[str, Kubernetes], unobserved: Sequence[str]) -> Choice:
    """Resume an interrupted init. Otherwise, a cluster may exist on a host that was not checked.

    An interrupted join proves that a cluster exists. Any other partial node may be a broken member of it.
    """
    began = [host for host in partial if seen[host]["markers"]["unfinished"] == "init"]
    joined = [host for host in partial if seen[host]["markers"]["unfinished"] == "join"]
    if len(began) == 1:
        return Choice(init_host=began[0])
    if len(began) > 1:
        return Choice(
            refusal="More than one host started to bootstrap a cluster. Seen: kubeadm init did not finish on "
            f"{', '.join(began)}. Fix: keep one, and reset the others with kubeops_on_partial=reset and "
            "--limit."
        )
    return Choice() if joined or unobserved else Choice(init_host=partial[0])


def _is_control_plane(kubernetes: Kubernetes, wanted: str) -> bool:
    return bool(kubernetes["state"] == wanted and kubernetes["role"] == state.CONTROL_PLANE)


def _different_clusters(complete: Sequence[str], seen: Mapping[str, Kubernetes]) -> str:
    authorities = {host: seen[host].get("cluster_ca", "") for host in complete}
    if len(set(authorities.values()) - {""}) < 2:
        return ""
    listed = ", ".join(f"{host} (CA {ca[:12]})" for host, ca in authorities.items())
    return (
        f"The control plane nodes belong to different clusters. Seen: {listed}. Fix: remove the hosts of other "
        "clusters from the group control_plane."
    )


def _none_healthy(complete: Sequence[str], seen: Mapping[str, Kubernetes]) -> str:
    if any(seen[host]["api_ready"] for host in complete):
        return ""
    listed = ", ".join(f"{host} (kubelet healthy: {seen[host]['kubelet_healthy']})" for host in complete)
    return (
        f"The cluster exists, but no API server is ready. Seen: not ready on {listed}. Fix: repair one control plane "
        "node (kubelet and container runtime running, etcd with quorum), then run the playbook again."
    )
