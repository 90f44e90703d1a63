# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which findings are effects of other findings (pure).

Findings are named by Cause.kind. The tables have no cycles.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from .model import Cause

_DISK = ("start.disk",)
_RUNTIME = (*_DISK, "kubelet.runtime", "start.cgroup_driver")
_CREDENTIALS = ("api.expired_certificates", "kubelet.client_link")
_KUBELET = (*_RUNTIME, *_CREDENTIALS, "kubelet.stopped", "node.silent")
_PRESSURE = ("kubelet.memorypressure", "kubelet.diskpressure", "kubelet.pidpressure")
# Any of these keeps pods from starting on a node.
_PODS = (*_KUBELET, "start.image", "sandbox.runtime")
_STATIC_PODS = (*_PODS, "start.manifest")
_ETCD = (*_STATIC_PODS, "start.network", "etcd.flag", "etcd.exited", "etcd.data")
_API_SERVER = (*_ETCD, "kube-apiserver.flag", "kube-apiserver.exited")
_OTHER_COMPONENTS = tuple(
    f"{name}.{fault}" for name in ("kube-controller-manager", "kube-scheduler") for fault in ("flag", "exited")
)
_POD_NETWORK = (*_PODS, *_PRESSURE, "proxy.down", "pods.agent", "kubelet.pod_network")
_TRAFFIC = ("pods.forwarding", "pods.firewall", "pods.kube_proxy", "pods.services")
_JOIN = ("join.clock", "join.endpoint", "join.token", "join.ca_hash", "join.certificate_key")
_STORAGE = ("api.etcd_quorum", "api.etcd_space")
_WRITES = (*_STORAGE, "api.webhook")
_API = (*_WRITES, "api.load_balancer")
_ADDONS = ("addons.coredns", "addons.kube-proxy")

# An effect, and its causes on the same host.
SAME_HOST: Mapping[str, tuple[str, ...]] = {
    "api.expired_certificates": ("join.clock",),
    "kubelet.runtime": _DISK,
    "kubelet.stopped": (*_RUNTIME, *_CREDENTIALS),
    "kubelet.diskpressure": _DISK,
    "start.image": _DISK,
    "sandbox.runtime": (*_KUBELET, "start.image"),
    "etcd.data": _DISK,
    "etcd.exited": _STATIC_PODS,
    "api.etcd_quorum": _ETCD,
    "kube-apiserver.exited": _ETCD,
    "kube-controller-manager.exited": _API_SERVER,
    "kube-scheduler.exited": _API_SERVER,
    "kubelet.controller_manager": (*_API_SERVER, *_OTHER_COMPONENTS[:2]),
    "join.incomplete": (*_API_SERVER, *_JOIN),
    "proxy.down": (*_PODS, *_PRESSURE),
    "pods.agent": (*_PODS, *_PRESSURE, "proxy.down"),
    "kubelet.pod_network": (*_PODS, "proxy.down", "pods.agent"),
    "pods.sandbox": _POD_NETWORK,
    "pods.kube_proxy": _POD_NETWORK,
    "pods.services": _POD_NETWORK,
    "dns.failing": (*_POD_NETWORK, *_TRAFFIC, "pods.sandbox"),
    "unhealthy.node": (*_API_SERVER, *_JOIN, "kubelet.node_deleted", "kubelet.not_ready"),
    "unhealthy.etcd": _ETCD,
    "unhealthy.control_plane": _API_SERVER,
    "unhealthy.pod": (*_API_SERVER, *_OTHER_COMPONENTS, *_POD_NETWORK, "pods.sandbox", "dns.loop", "dns.failing"),
}
# An effect, and its causes on any host.
ANY_HOST: Mapping[str, tuple[str, ...]] = {
    "kube-apiserver.exited": _STORAGE,
    "kube-controller-manager.exited": _WRITES,
    "kube-scheduler.exited": _WRITES,
    "api.idle_webhook": (*_POD_NETWORK, *_TRAFFIC, *_API, "pods.sandbox"),
    "api.aggregated_pods": (*_POD_NETWORK, *_TRAFFIC, *_API, *_ADDONS, "pods.sandbox"),
    "pods.endpoints": _WRITES,
    "kubelet.controller_manager": _API,
    "kubelet.signer": _API,
    "kubelet.not_ready": _API,
    "join.endpoint": _API,
    "join.incomplete": _API,
    "proxy.down": (*_API, "addons.kube-proxy"),
    "pods.agent": (*_API, "kubelet.controller_manager"),
    "pods.kube_proxy": (*_API, "addons.kube-proxy"),
    "pods.services": _API,
    "pods.firewall": ("pods.forwarding",),
    "pods.unreachable": (*_POD_NETWORK, *_TRAFFIC, "pods.sandbox"),
    "dns.failing": (*_API, *_ADDONS),
    "dns.missing": (*_WRITES, "addons.coredns", "kubelet.controller_manager"),
    "unhealthy.node": _API,
    "unhealthy.etcd": ("api.etcd_quorum",),
    "unhealthy.control_plane": _STORAGE,
    "unhealthy.pod": (*_WRITES, *_ADDONS),
    "unhealthy.service": ("api.load_balancer",),
}
# A cause, and unrelated ones that its repair needs to be repaired first.
REPAIRED_AFTER: Mapping[str, tuple[str, ...]] = {"api.etcd_space": _ETCD}


class Index:
    """Finds the causes of a finding among other findings."""

    def __init__(self, causes: Iterable[Cause]) -> None:
        self._places: dict[tuple[str, str], list[int]] = {}
        for position, cause in enumerate(causes):
            for host in ("", *cause.hosts):
                self._places.setdefault((cause.kind, host), []).append(position)

    def causes_of(self, effect: Cause) -> list[int]:
        """The positions of the findings that explain this one, in ascending order."""
        keys = [(kind, host) for kind in SAME_HOST.get(effect.kind, ()) for host in effect.hosts]
        keys += [(kind, "") for kind in ANY_HOST.get(effect.kind, ())]
        return self._positions(keys)

    def repaired_before(self, cause: Cause) -> list[int]:
        """The positions of the findings whose commands must run before the commands of this one."""
        return self._positions((kind, "") for kind in REPAIRED_AFTER.get(cause.kind, ()))

    def _positions(self, keys: Iterable[tuple[str, str]]) -> list[int]:
        return sorted({position for key in keys for position in self._places.get(key, ())})
