# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Waits until DNS and Services work after a restore."""

from __future__ import annotations

import operator
from collections.abc import Collection, Mapping
from contextlib import suppress
from typing import Any

from ..._core import clock, simple_yaml
from ..._core.errors import KubeopsError
from ..._health.diagnosis import cluster
from ..._health.system_objects import addon_probe
from ..._health.verify import paths
from ..._kube import api_object
from ..._kube.api import ApiClient, object_path
from ..._kubeadm import kubelet_settings
from ..._kubeadm.addons import COREDNS, KUBE_PROXY, NAMESPACE
from ..._network.dns import cache

FIX = "do not restore again. Run diagnose_cluster; if nodes or settings have changed since the snapshot, create_cluster"


def addons(api: ApiClient, alive: Collection[str], timeout: float) -> dict[str, Any]:
    """Wait for CoreDNS and kube-proxy on these nodes. Returns what to probe; nothing in a cluster that has neither."""
    if left := clock.watch(lambda: _unready(api, alive), operator.not_, timeout):
        raise KubeopsError(
            f"the data is restored, but system pods are not ready after {timeout:g} s", ", ".join(left[:10]), FIX
        )
    targets = cluster.targets(api)
    return dict(targets) if targets["dns_address"] or addon_probe.pods_of(api, KUBE_PROXY) else {}


def _unready(api: ApiClient, alive: Collection[str]) -> list[str]:
    found = _stranded(api, alive) if alive else []
    for name, key in addon_probe.WORKLOADS.items():
        if live := api.get(key.path):
            status = live["status"]
            unseen = status.get("observedGeneration", 0) < live["metadata"]["generation"]
            if unseen or status.get("currentNumberScheduled", 0) < status.get("desiredNumberScheduled", 0):
                found.append(str(key))
            pods = [pod for pod in addon_probe.pods_of(api, name) if pod["spec"].get("nodeName") in alive]
            found += [pod["metadata"]["name"] for pod in pods if not api_object.is_ready(pod)]
    return found


def _stranded(api: ApiClient, alive: Collection[str]) -> list[str]:
    """CoreDNS pods on lost nodes. Deletes them once the node is not Ready; an eviction takes five minutes more."""
    pods = [pod for pod in addon_probe.pods_of(api, COREDNS) if pod["spec"].get("nodeName") not in (None, *alive)]
    for pod in pods:
        if not api_object.is_ready(api.get(object_path("nodes", pod["spec"]["nodeName"]))):
            api.delete(object_path("pods", pod["metadata"]["name"], NAMESPACE))
    return [pod["metadata"]["name"] for pod in pods]


def first_nameserver(cluster_dns: str, kubelet_config: str) -> str:
    """The DNS cache if the kubelet gives its address to pods, else the cluster DNS (pure)."""
    with suppress(ValueError):  # there is no DNS Service
        if cache.address(cluster_dns) in kubelet_config.split():
            return cache.address(cluster_dns)
    return cluster_dns


def services(targets: Mapping[str, Any], timeout: float) -> None:
    """Wait until this node, or its pod, reaches DNS and the API through their Services.

    One of them is enough, because a NetworkPolicy may admit only pods, or block that pod.
    """
    config = kubelet_settings.config()
    domain = simple_yaml.scalar(config, "clusterDomain") or "cluster.local"
    options = {**targets, "dns_name": f"kubernetes.default.svc.{domain}", "patience": 0}
    options["dns_address"] = first_nameserver(targets["dns_address"], config)

    def failing() -> list[str]:
        found = paths.look(options)
        working = {attempt["kind"] for attempt in found if not attempt["seen"]}
        return [
            f"from {attempt['source']} to {attempt['target']}: {attempt['seen']}"
            for attempt in found
            if attempt["kind"] not in working
        ]

    if left := clock.watch(failing, operator.not_, timeout):
        raise KubeopsError(
            f"the data is restored, but DNS or Services do not work after {timeout:g} s", "; ".join(left), FIX
        )
