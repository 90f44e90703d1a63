# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which the pods of a cluster stop: each before what it depends on (pure)."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._core.ip import bracket
from ..._kube import api_object

CONTROLLERS, APPLICATIONS, STATEFUL = "controllers", "applications", "stateful applications"
STORAGE, NETWORK, CONTROL_PLANE, ETCD = "storage", "network", "control plane", "etcd"
STAGES = (CONTROLLERS, APPLICATIONS, STATEFUL, STORAGE, NETWORK, CONTROL_PLANE, ETCD)
# By the label component of a static pod. Other static pods may be load balancers for the API servers.
STATIC = {"kube-controller-manager": CONTROLLERS, "kube-scheduler": CONTROLLERS, "etcd": ETCD}
SYSTEM = "kube-system"
# SystemCriticalPriority in pkg/apis/scheduling/types.go
CRITICAL = 2_000_000_000
PERSISTENT = frozenset({"persistentVolumeClaim", "ephemeral", "nfs", "iscsi", "fc"})
# Rook labels Ceph's daemons with their cluster's namespace: ClusterAttr in its pkg/operator/k8sutil/pod.go.
ROOK_LABEL = "rook_cluster"
# Where the agent of a pod network installs its configuration or its plugin. calico-node also needs Typha.
CNI_DIRECTORIES = ("/cni/net.d", "/cni/bin")
TYPHA = ("k8s-app", "calico-typha")
# For a pod whose spec is unknown. It may be a database, so this is more than the default of 30 s.
UNKNOWN_GRACE_SECONDS = 120
_OF_POD = re.compile(r"/pods/([^/]+)/(?:volumes/kubernetes\.io~(?:csi|nfs|iscsi|fc)|volume-subpaths)/")
_STAGED = re.compile(r"/plugins/kubernetes\.io/(?:csi|iscsi|fc)/(?!volumeDevices/)")


@dataclass(frozen=True)
class Pod:
    """What a stop needs to know of a pod.

    persistent: it has a persistent volume. driver: it registers a kubelet plugin, as CSI drivers do.
    restarts: the kubelet starts it again however it exits. hooks: the preStop hooks, by container.
    serves: STORAGE or NETWORK if it is known to provide that in any namespace; else empty, as in older records.
    """

    namespace: str
    name: str
    uid: str = ""
    ready: bool = False
    critical: bool = False
    daemon: bool = False
    host_network: bool = False
    host_path: bool = False
    persistent: bool = False
    driver: bool = False
    restarts: bool = True
    grace: int = UNKNOWN_GRACE_SECONDS
    sidecars: Sequence[str] = ()
    hooks: Mapping[str, Mapping[str, Any]] = field(default_factory=dict, repr=False)
    serves: str = ""

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"


def parse(item: Mapping[str, Any]) -> Pod:
    """Read a pod from the API."""
    metadata, spec = item["metadata"], item["spec"]
    volumes = spec.get("volumes", ())
    host_paths = [volume["hostPath"]["path"] for volume in volumes if "hostPath" in volume]
    sidecars = [container for container in spec.get("initContainers", ()) if container.get("restartPolicy") == "Always"]
    hooks = {container["name"]: _hook(container, item) for container in (*spec["containers"], *sidecars)}
    daemon = any(owner["kind"] == "DaemonSet" for owner in metadata.get("ownerReferences", ()))
    return Pod(
        namespace=metadata["namespace"],
        name=metadata["name"],
        uid=metadata["uid"],
        ready=api_object.is_ready(item),
        critical=spec.get("priority", 0) >= CRITICAL,
        daemon=daemon,
        host_network=spec.get("hostNetwork", False),
        host_path=bool(host_paths),
        persistent=any(PERSISTENT.intersection(volume) for volume in volumes),
        driver=any(path.rstrip("/").endswith("/plugins_registry") for path in host_paths),
        restarts=spec.get("restartPolicy", "Always") == "Always",
        grace=spec.get("terminationGracePeriodSeconds", UNKNOWN_GRACE_SECONDS),
        sidecars=[sidecar["name"] for sidecar in sidecars],
        hooks={name: hook for name, hook in hooks.items() if hook},
        serves=_serves(metadata.get("labels", {}), host_paths, daemon=daemon),
    )


def _serves(labels: Mapping[str, str], host_paths: Sequence[str], *, daemon: bool) -> str:
    if ROOK_LABEL in labels:
        return STORAGE
    installs = daemon and any(path.rstrip("/").endswith(CNI_DIRECTORIES) for path in host_paths)
    return NETWORK if installs or TYPHA in labels.items() else ""


def _hook(container: Mapping[str, Any], item: Mapping[str, Any]) -> Mapping[str, Any]:
    """The preStop hook, with the URL and headers of an HTTP request resolved."""
    hook: Mapping[str, Any] = container.get("lifecycle", {}).get("preStop", {})
    if "httpGet" not in hook:
        return hook
    get = hook["httpGet"]
    host = get.get("host") or item.get("status", {}).get("podIP")
    ports = {port.get("name"): port["containerPort"] for port in container.get("ports", ())}
    port = ports.get(get["port"], get["port"])
    if not host or not isinstance(port, int):
        return {}
    authority = f"{bracket(host)}:{port}"
    return {
        "url": f"{get.get('scheme', 'HTTP').lower()}://{authority}/{get.get('path', '').lstrip('/')}",
        "headers": {header["name"]: header["value"] for header in get.get("httpHeaders", ())},
    }


def stage(pod: Pod, drivers: Collection[str], storage: Collection[str]) -> str:
    """The stage of a pod that is not static. drivers: namespaces with a CSI driver. storage: those that users name."""
    if pod.namespace in storage:
        return STORAGE
    if pod.serves == STORAGE or (pod.serves == NETWORK and not pod.persistent):
        return pod.serves
    beside_driver = pod.namespace in drivers and pod.namespace != SYSTEM
    if pod.persistent:
        # Storage servers may keep their own data in claims. Unlike a database, they also need the node's devices.
        return STORAGE if pod.host_path and (beside_driver or pod.critical) else STATEFUL
    if pod.driver or beside_driver:
        return STORAGE
    if pod.critical or pod.namespace == SYSTEM or (pod.daemon and pod.host_network):
        return NETWORK
    return STORAGE if pod.daemon else APPLICATIONS


def volumes_to_unmount(mounts: Sequence[str], running: Collection[str]) -> list[str]:
    """Mount points that would block a shutdown once their storage has stopped. running: UIDs of pods."""
    of_pods = [path for path in reversed(mounts) if (found := _OF_POD.search(path)) and found[1] not in running]
    return [*of_pods, *filter(_STAGED.search, reversed(mounts))]


def not_back(items: Iterable[Mapping[str, Any]], running: Collection[str]) -> list[Pod]:
    """The pods that are not ready. running: IDs of this node's containers.

    Until the kubelet reports again, the API has the status from before the stop, with containers that have exited.
    """

    def current(item: Mapping[str, Any]) -> bool:
        statuses = item["status"].get("containerStatuses", ())
        return all(container.get("containerID", "").rpartition("/")[2] in running for container in statuses)

    wanted = (item for item in items if "deletionTimestamp" not in item["metadata"])
    return [parse(item) for item in wanted if not (api_object.is_ready(item) and current(item))]
