# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubeadm settings of a worker."""

from __future__ import annotations

from typing import Any

from ..._run.host import Host
from ..._run.inputs import NO_RESULTS, PerHost
from ..._run.step import RoleStep, Steps
from . import new_nodes
from .control_plane import drain, node_of, patches


def files(host: Host) -> dict[str, Any] | None:
    """Patches for the kubelet's configuration; None without any."""
    found = patches(host)
    return {"files": found} if found else None


def join(host: Host, *, verified_later: bool) -> dict[str, Any]:
    """The computed options of kubeadm_join."""
    own = node_of(host, "worker")
    if new_nodes.are_tainted(host, verified_later):
        own = new_nodes.with_taint(host, own, patches(host))
    return {"node": own}


def config_pending(host: Host, reconfigured: PerHost) -> bool:
    """Whether a kubelet configuration change is not uploaded yet. This is only true in check mode.

    reconfigured: the results of kubeadm_reconfigure on the control planes.
    """
    return any(reconfigured[name].get("kubelet_config_changed") for name in host.group("control_plane"))


def settings(host: Host, *, reconfigured: PerHost = NO_RESULTS, drained: bool = False) -> dict[str, Any]:
    """Options for reconfiguring a running worker. Its kubelet flags are kept unless the inventory sets them."""
    return {
        "role": "worker",
        "node": node_of(host, "worker"),
        "extra": host["kubeops_kubeadm_extra"],
        "keep_kubelet_flags": not host.in_inventory("worker_kubelet_extra_args"),
        "accept_losses": host.accepts_losses,
        "shared_kubelet": host.live.get("shared_kubelet") or {},
        "kubelet_config_pending": config_pending(host, reconfigured),
        "patch_files": patches(host),
        "drain": "done" if drained else drain(host),
    }


STEPS: Steps = {
    "worker_files": RoleStep("worker", "managed_files", files),
    "worker_settings": RoleStep("worker", "kubeadm_reconfigure", settings),
}
