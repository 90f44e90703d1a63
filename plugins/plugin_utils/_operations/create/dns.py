# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of the cluster DNS, and the DNS cache on each node. Unset variables leave the cluster as it is."""

from __future__ import annotations

from typing import Any

from ....module_utils._network.dns import cache
from ..._run.host import Host
from ..._run.step import Steps, cluster_step, cluster_step_on_demand

CACHE = "kubeops_dns_cache"
SETTINGS = ("upstreams", "stub_zones", "hosts")


def _cached(host: Host) -> bool:
    return host.get(CACHE) is not None and host.yes(CACHE)


def for_kubelets(host: Host) -> dict[str, Any]:
    """Fields of KubeletConfiguration. kubeadm keeps them in an upgrade."""
    return {"clusterDNS": cache.nameservers(host["kubeops_service_subnet"])} if _cached(host) else {}


def settings(host: Host) -> dict[str, Any] | None:
    """Options of the module cluster_dns. A run for workers alone leaves the DNS as it is."""
    given = {name: host.get(f"kubeops_dns_{name}") for name in (*SETTINGS, "cache")}
    options = {name: value for name, value in given.items() if value is not None}
    if (
        not options
        or host.joining is not None
        or set(host.group("control_plane")).isdisjoint(host["ansible_play_hosts"])
    ):
        return None
    # With an external cloud provider, CoreDNS cannot be scheduled until its controller manager has been installed.
    starts = host["kubeops_cni"] != "none" and host.get("kubeops_cloud_provider") != "external"
    return {**options, "domain": host.setting("kubeops_dns_domain"), "pod_network": starts}


def only_cache(host: Host) -> dict[str, Any] | None:
    """After an upgrade, the cache gets CoreDNS's new image."""
    return {"cache": True, "domain": host.setting("kubeops_dns_domain")} if _cached(host) else None


def before_kubelets(host: Host) -> dict[str, Any] | None:
    """In a live cluster, the cache has to work before the kubelets give its address to pods."""
    live = host.live.get("pod_subnets")
    return only_cache(host) if live and host.joining is None and not host["ansible_check_mode"] else None


STEPS: Steps = {
    "dns_settings": cluster_step("cni", "cluster_dns", settings),
    "dns_cache": cluster_step_on_demand("control_plane", "cluster_dns", before_kubelets),
    "upgrade_dns_cache": cluster_step_on_demand("upgrade_cluster", "cluster_dns", only_cache),
}
