# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which findings are effects of other findings (pure).

Findings are named by Cause.kind. The tables have no cycles.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from ....module_utils._operations.repair import model as components
from ..migration import PENDING
from .model import CLUSTER, Cause

_DISK = ("start.disk",)
_RUNTIME = (*_DISK, "kubelet.runtime", "runtime.state", "start.cgroup_driver")
_CREDENTIALS = ("api.expired_certificates", "kubelet.client_link")
_KUBELET = (*_RUNTIME, *_CREDENTIALS, "kubelet.stopped", "node.silent")
_PRESSURE = ("kubelet.memorypressure", "kubelet.diskpressure", "kubelet.pidpressure")
# Any of these keeps pods from starting on a node.
_PODS = (*_KUBELET, "sandbox.runtime", "sandbox.resolver")
_STATIC_PODS = (*_PODS, "start.manifest")
_ETCD = (*_STATIC_PODS, "start.network", "etcd.flag", "etcd.exited", "etcd.data")
_API_SERVER = (*_ETCD, "kube-apiserver.flag", "kube-apiserver.exited")
_OTHER_COMPONENTS = tuple(
    f"{name}.{fault}" for name in ("kube-controller-manager", "kube-scheduler") for fault in ("flag", "exited")
)
_POD_NETWORK = (*_PODS, *_PRESSURE, "proxy.down", "pods.agent", "kubelet.pod_network")
_TRAFFIC = ("pods.forwarding", "pods.routes", "pods.firewall", "pods.kube_proxy", "pods.services")
_JOIN = ("join.clock", "join.endpoint", "join.token", "join.ca_hash", "join.certificate_key")
_STORAGE = ("api.etcd_quorum", "api.etcd_space", "api.etcd_split_brain")
_OBJECTS = ("objects.control_plane", "objects.discovery")
_WRITES = (*_STORAGE, *_OBJECTS, "api.webhook", "job.admission", "job.lease")
_API = (*_WRITES, "api.load_balancer")
# Admission rejects only what applications create. The second is a webhook whose pods are ready, but out of reach.
NO_NEW_PODS, WEBHOOK_CUT_OFF = _ADMISSION = ("api.no_new_pods", "api.webhook_cut_off")
# Stands for every cause in a node's live state.
LIVE = "live"
_TEST = (LIVE, *_POD_NETWORK, *_TRAFFIC, "network.blocked")
NETWORK_OBJECTS = "objects.network"
# An agent that cannot start for a known reason, one that waits for the operator, and a node without new pods.
CILIUM_AGENT, CILIUM_WAITING, CILIUM_SANDBOX = "cilium.agent", "cilium.waiting", "cilium.sandbox"
_IDLE = (*_OTHER_COMPONENTS, "kube-controller-manager.idle", "kube-scheduler.idle", "kubelet.controller_manager")
_ADDONS = ("addons.coredns", "addons.kube-proxy")

# An effect, and its causes on the same host.
SAME_HOST: Mapping[str, tuple[str, ...]] = {
    "api.expired_certificates": ("join.clock",),
    "kubelet.runtime": _DISK,
    "runtime.state": _DISK,
    "live.difference": ("proxy.down", "pods.agent", "kubelet.runtime"),
    "kubelet.stopped": (*_RUNTIME, *_CREDENTIALS),
    "kubelet.diskpressure": _DISK,
    "start.image": _DISK,
    "sandbox.runtime": (*_KUBELET, "sandbox.resolver"),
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
    "cilium.operator": (*_PODS, *_PRESSURE),
    "kubelet.pod_network": (*_PODS, "proxy.down", "pods.agent"),
    "pods.routes": _POD_NETWORK,
    "pods.sandbox": _POD_NETWORK,
    "pods.kube_proxy": _POD_NETWORK,
    "pods.services": _POD_NETWORK,
    "dns.failing": (*_POD_NETWORK, *_TRAFFIC, "pods.sandbox"),
    "unhealthy.node": (*_API_SERVER, *_JOIN, "kubelet.node_deleted", "kubelet.not_ready"),
    **dict.fromkeys(("node.extended_resources", "node.no_devices"), _POD_NETWORK),
    "job.kubelet": _API_SERVER,
    "job.starting": (*_POD_NETWORK, "pods.sandbox"),
    "job.deletion": (*_POD_NETWORK, "pods.sandbox"),
    "kube-controller-manager.idle": (*_API_SERVER, *_OTHER_COMPONENTS[:2]),
    "kube-scheduler.idle": (*_API_SERVER, *_OTHER_COMPONENTS[2:]),
    "test.start": (LIVE, *_POD_NETWORK, *_API_SERVER, "pods.sandbox", "job.starting", "kubelet.not_ready"),
    **dict.fromkeys(("test.local", "test.remote", "test.service"), _TEST),
    "test.large": (LIVE, "pods.mtu"),
    "test.api": (*_TEST, *_API_SERVER),
    "test.dns": (*_TEST, "kubelet.node_deleted"),
    "unhealthy.etcd": _ETCD,
    "unhealthy.control_plane": _API_SERVER,
    "unhealthy.pod": (*_API_SERVER, *_OTHER_COMPONENTS, *_POD_NETWORK, "pods.sandbox", "dns.loop", "dns.failing"),
}
# An effect, and its causes on any host.
ANY_HOST: Mapping[str, tuple[str, ...]] = {
    "api.load_balancer": ("objects.discovery",),
    "kube-apiserver.exited": (*_STORAGE, "objects.discovery"),
    "kube-controller-manager.idle": (*_API, "job.flow_control"),
    "kube-scheduler.idle": (*_API, "job.flow_control"),
    "pods.lacking": (
        *_WRITES,
        *_ADMISSION,
        *_ADDONS,
        "job.scheduling",
        "dns.taints",
        "live.workload",
        "live.lacking",
        "pods.no_agent",
    ),
    "dns.answers": ("addons.coredns", "dns.failing", "job.token"),
    "job.account": (*_ADDONS, *_OBJECTS),
    "job.kubelet": (*_API, "objects.admin"),
    "job.kubelet_client": (*_API, "objects.admin"),
    "job.list": (*_POD_NETWORK, *_TRAFFIC, *_API, *_ADDONS, "pods.sandbox"),
    "job.starting": _API,
    "job.deletion": _API,
    "job.namespace": (*_API, "api.aggregated", "api.aggregated_pods", "job.list"),
    "dns.taints": ("addons.coredns", "job.scheduling"),
    "dns.loop": ("addons.coredns",),
    "start.image": _ADDONS,
    "kube-controller-manager.exited": _WRITES,
    "kube-scheduler.exited": _WRITES,
    "api.idle_webhook": (*_POD_NETWORK, *_TRAFFIC, *_API, "pods.sandbox"),
    WEBHOOK_CUT_OFF: ("pods.agent", "proxy.down", *_TRAFFIC),
    "api.aggregated_pods": (*_POD_NETWORK, *_TRAFFIC, *_API, *_ADDONS, "pods.sandbox"),
    "pods.endpoints": (*_WRITES, *_ADMISSION, *_ADDONS, "job.scheduling", "job.flow_control"),
    "kubelet.controller_manager": _API,
    "kubelet.signer": (*_API, "objects.join"),
    "kubelet.not_ready": _API,
    "join.endpoint": _API,
    "join.incomplete": (*_API, "objects.join"),
    "proxy.down": (*_API, "addons.kube-proxy", "job.token"),
    "pods.agent": (*_API, "kubelet.controller_manager", "job.token"),
    "cilium.operator": (*_API, *_IDLE, "job.scheduling", "job.token", "live.workload", "network.blocked", CILIUM_AGENT),
    CILIUM_WAITING: ("cilium.operator", "cilium.no_operator"),
    "cilium.policy": (CILIUM_AGENT,),
    "pods.kube_proxy": (*_API, *_ADDONS),
    "pods.services": _API,
    "pods.routes": (*_API, "pods.agent"),
    "pods.firewall": ("pods.forwarding", "pods.routes", *_ADDONS),
    "pods.unreachable": (
        *_POD_NETWORK,
        *_TRAFFIC,
        *_ADDONS,
        "pods.sandbox",
        "test.local",
        "test.remote",
        "dns.policy",
        "kubelet.node_deleted",
    ),
    "test.start": (*_API, *_ADMISSION, *_IDLE, "job.scheduling", "job.flow_control"),
    "test.remote": ("pods.agent", "pods.routes", "network.blocked"),
    "test.large": ("pods.mtu",),
    "test.api": ("network.blocked",),
    "test.dns": (
        "dns.answers",
        "dns.failing",
        "dns.loop",
        "dns.missing",
        "dns.taints",
        "dns.policy",
        "addons.coredns",
        "job.token",
    ),
    "test.service": (*_API, *_IDLE, "job.flow_control", *_ADDONS),
    "dns.failing": (*_API, *_ADDONS, "job.token"),
    "dns.missing": (*_WRITES, "addons.coredns", "kubelet.controller_manager"),
    "unhealthy.node": _API,
    "unhealthy.etcd": ("api.etcd_quorum", "api.etcd_split_brain"),
    "unhealthy.control_plane": (*_STORAGE, "objects.discovery"),
    "unhealthy.pod": (*_WRITES, *_ADDONS),
    "unhealthy.service": ("api.load_balancer",),
    "live.difference": ("network.blocked",),
    "live.lacking": (*_WRITES, *_ADDONS, "kubelet.controller_manager", "kube-controller-manager.idle"),
}
# A cause, and unrelated ones that its repair needs to be repaired first.
REPAIRED_AFTER: Mapping[str, tuple[str, ...]] = {
    "api.etcd_space": _ETCD,
    **dict.fromkeys(("job.admission", "job.scheduling", "api.webhook", *_ADMISSION), ("objects.admin",)),
}

# How a fault of each component shows. A difference in its files, of the kind files.COMPONENT, explains these findings
# and their effects.
SYMPTOMS: Mapping[str, tuple[str, ...]] = {
    components.RUNTIME: (
        "kubelet.runtime", "start.cgroup_driver", "sandbox.runtime", "start.image", "job.starting", "test.start",
    ),
    components.KUBELET: (
        "kubelet.stopped", "start.cgroup_driver", "kubelet.not_ready", "job.kubelet", "test.start", "test.dns",
    ),
    components.ETCD: ("start.manifest", "etcd.flag", "etcd.exited", "unhealthy.etcd"),
    components.API_SERVER: (
        "start.manifest", "kube-apiserver.flag", "kube-apiserver.exited", "job.token", "job.kubelet_client",
    ),
    **{
        name: ("start.manifest", f"{name}.flag", f"{name}.exited", f"{name}.idle")
        for name in (components.CONTROLLER_MANAGER, components.SCHEDULER)
    },
    **dict.fromkeys(components.BALANCERS, ("api.load_balancer", "unhealthy.service")),
    components.NETWORK: (
        "pods.forwarding", "kubelet.pod_network", "pods.sandbox", "pods.unreachable", "job.starting", "test.start",
        "test.local", "test.remote", "test.large",
    ),
    components.TOOLS: (),
}  # fmt: skip
# With these, intact files look damaged, and writing them again does not help.
DISTORT_FILES = ("live.storage", "live.name")
# These make components fail whatever their settings are, so drift on such a node is not to blame.
NOT_FROM_FILES = (
    *_DISK, *_CREDENTIALS, *_OBJECTS, "join.clock", "network.blocked", "etcd.data", "runtime.state", "api.etcd_space",
    "api.etcd_split_brain", *DISTORT_FILES,
)  # fmt: skip
# What a firewall rule can cause, on its own host and on those that connect to it.
_BLOCKED = (
    "start.network", "pods.firewall", "join.endpoint", "job.kubelet", "job.kubelet_client", "api.load_balancer",
    "api.etcd_quorum", "kubelet.stopped", "kubelet.not_ready", "pods.kube_proxy", "pods.routes", "pods.unreachable",
)  # fmt: skip
_SERVICES = ("pods.kube_proxy", "pods.services", "test.service", "test.dns", "test.api", "dns.failing")
_POD_TRAFFIC = (
    *_SERVICES, "pods.routes", "pods.firewall", "pods.mtu", "pods.unreachable", "test.local", "test.remote",
    "test.large",
)  # fmt: skip
_STARTS = ("pods.sandbox", "sandbox.runtime", "job.starting", "job.deletion", "kubelet.pod_network")
_NODE = (*_STARTS, *SYMPTOMS[components.RUNTIME], *SYMPTOMS[components.KUBELET], "pods.agent", "proxy.down")
_CONTROL_PLANE = (
    "etcd.exited", "kube-apiserver.exited", "kube-controller-manager.exited", "kube-scheduler.exited",
    "kube-controller-manager.idle", "kube-scheduler.idle", "kubelet.controller_manager", "api.etcd_quorum",
    "api.load_balancer", "start.network", "test.api",
)  # fmt: skip
# What the live state of a node can cause there.
_LIVE_STATE: Mapping[str, tuple[str, ...]] = {
    "live.node_network": (*_BLOCKED, *_POD_TRAFFIC),
    "live.pod_network": (*_POD_TRAFFIC, *_STARTS),
    "live.services": _SERVICES,
    "live.dns": ("dns.failing", "dns.loop", "test.dns"),
    "live.control_plane": _CONTROL_PLANE,
    "live.node": _NODE,
    "live.storage": (*_NODE, *_DISK, "etcd.exited", "kubelet.client_link"),
    "live.name": (*_NODE, "kubelet.client_link", "kubelet.node_deleted", "start.manifest"),
    "live.workload": (*_POD_TRAFFIC, *_STARTS, "proxy.down", "dns.missing", "test.start"),
    "live.lacking": (),
    "live.difference": ("pods.unreachable", "kubelet.not_ready", "job.starting"),
}
# Their effects show on other hosts too.
_FAR_REACHING = (
    "network.blocked", "live.node_network", "live.pod_network", "live.dns", "live.control_plane", "live.workload",
    "pods.no_agent", NETWORK_OBJECTS, "cilium.policy",
)  # fmt: skip
_NO_SANDBOX = ("pods.sandbox", "job.starting", "test.start")
_CILIUM: Mapping[str, tuple[str, ...]] = {
    **dict.fromkeys((CILIUM_AGENT, CILIUM_WAITING), ("pods.agent", "dns.taints", *_POD_TRAFFIC, *_NO_SANDBOX)),
    CILIUM_SANDBOX: _NO_SANDBOX,
    "cilium.operator": ("unhealthy.pod",),
    "cilium.policy": ("dns.policy", "dns.failing", "dns.answers", "test.dns", "pods.unreachable", "pods.services"),
}
_NOT_ABOUT_IMAGES = (*_LIVE_STATE, *_CILIUM, "pods.no_agent", NETWORK_OBJECTS, PENDING)
# With these, files look damaged or components look misconfigured.
_BEFORE_FILES = (*_DISK, "live.name", "live.node", "live.control_plane")
# A cause that takes the place of these findings.
STANDS_FOR: Mapping[str, tuple[str, ...]] = {
    **{f"files.{component}": kinds for component, kinds in SYMPTOMS.items()},
    "network.blocked": _BLOCKED,
    NETWORK_OBJECTS: (
        *_POD_TRAFFIC, "pods.agent", "pods.no_agent", "pods.sandbox", "kubelet.pod_network", "job.starting",
        "job.deletion", "test.start", "live.pod_network",
    ),
    "pods.no_agent": _LIVE_STATE["live.workload"],
    # The fixes of these would work against the migration, which stops services and replaces the Node and its network.
    PENDING: (
        "kubelet.runtime", "kubelet.stopped", "kubelet.not_ready", "kubelet.node_deleted", "kubelet.pod_network",
        "start.cgroup_driver", "live.pod_network", "live.difference", "pods.routes", "pods.unreachable", "test.start",
        "test.local", "test.remote",
    ),
    **_LIVE_STATE,
    **_CILIUM,
}  # fmt: skip


class Index:
    """Finds the causes of a finding among other findings."""

    def __init__(self, causes: Iterable[Cause]) -> None:
        self._places: dict[tuple[str, str], list[int]] = {}
        for position, cause in enumerate(causes):
            for host in ("", *cause.hosts):
                live = (LIVE,) if cause.kind.startswith(f"{LIVE}.") else ()
                own = (name for kind in cause.stands_for for name in (kind, f"instead of {kind}"))
                for kind in (cause.kind, *STANDS_FOR.get(cause.kind, ()), *live, *own):
                    self._places.setdefault((kind, host), []).append(position)

    def causes_of(self, effect: Cause) -> list[int]:
        """The positions of the findings that explain this one, in ascending order."""
        local = (*SAME_HOST.get(effect.kind, ()), f"instead of {effect.kind}")
        keys = [(kind, host) for kind in local for host in effect.hosts]
        keys += [(kind, "") for kind in ANY_HOST.get(effect.kind, ())]
        for kind, kinds in STANDS_FOR.items():
            image = effect.kind == "start.image" and kind not in _NOT_ABOUT_IMAGES
            observation = effect.kind.startswith("unhealthy.") and kind not in _CILIUM
            if effect.kind in kinds or observation or image:
                anywhere = effect.kind in kinds and (kind in _FAR_REACHING or CLUSTER in effect.hosts)
                keys += [(kind, host) for host in ([""] if anywhere else effect.hosts)]
        if effect.kind.startswith("files."):
            keys += [(kind, host) for kind in _BEFORE_FILES for host in effect.hosts]
        return self._positions(keys)

    def repaired_before(self, cause: Cause) -> list[int]:
        """The positions of the findings whose commands must run before the commands of this one."""
        return self._positions((kind, "") for kind in REPAIRED_AFTER.get(cause.kind, ()))

    def _positions(self, keys: Iterable[tuple[str, str]]) -> list[int]:
        return sorted({position for key in keys for position in self._places.get(key, ())})
