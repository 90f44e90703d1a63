# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How far kubeadm got on a node, concluded from several markers (pure).

No single file proves anything: kubeadm writes ``admin.conf`` long before the
control plane answers, and ``kubelet.conf`` before the node is in the cluster.
Order of kubeadm's phases:
https://kubernetes.io/docs/reference/setup-tools/kubeadm/implementation-details/
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from .._kube import static_pod

if TYPE_CHECKING:
    from .._core.node_model import MarkerData

ABSENT = "absent"
PARTIAL = "partial"
COMPLETE = "complete"

CONTROL_PLANE = "control_plane"
WORKER = "worker"
NO_ROLE = "none"


@dataclass(frozen=True)
class Markers:
    """What was seen on one node. ``None`` means: could not be asked.

    Attributes:
        manifests: kubeadm's static pod manifests that exist, by component name.
        local_etcd: the API server manifest names an etcd on this node.
        ca: the cluster CA certificate exists.
        admin_conf: ``/etc/kubernetes/admin.conf`` exists.
        kubelet_conf: ``/etc/kubernetes/kubelet.conf`` exists.
        bootstrap_conf: ``/etc/kubernetes/bootstrap-kubelet.conf`` exists.
        kubelet_config: ``/var/lib/kubelet/config.yaml`` exists.
        etcd_data: the etcd data directory holds a member.
        etcd_service: that data belongs to an etcd that runs as a host service, not to kubeadm's static pod.
        unfinished: operation (init, join, reset) that this collection started and did not finish.
        running: that operation is still running.
        unfinished_role: role that the unfinished operation was to give the node.
        node_registered: the API knows a Node of this name.
        cluster_config: the cluster holds kubeadm's ClusterConfiguration.
        control_plane_label: the Node carries ``node-role.kubernetes.io/control-plane``.
        etcd_member: etcd, here or on the other control planes, lists the member of this node.
        serves: the API server of this node is ready.
        etcd_works: the etcd of this node has a quorum.
        was_member: the node belonged to a cluster before the unfinished operation started.
    """

    manifests: tuple[str, ...] = ()
    local_etcd: bool = False
    ca: bool = False
    admin_conf: bool = False
    kubelet_conf: bool = False
    bootstrap_conf: bool = False
    kubelet_config: bool = False
    etcd_data: bool = False
    etcd_service: bool = False
    unfinished: str = ""
    unfinished_role: str = ""
    running: bool = False
    node_registered: bool | None = None
    cluster_config: bool | None = None
    control_plane_label: bool | None = None
    etcd_member: bool | None = None
    serves: bool | None = None
    etcd_works: bool | None = None
    was_member: bool = False

    def as_dict(self) -> MarkerData:
        """Return plain data for results and facts."""
        return {
            "manifests": list(self.manifests),
            "local_etcd": self.local_etcd,
            "ca": self.ca,
            "admin_conf": self.admin_conf,
            "kubelet_conf": self.kubelet_conf,
            "bootstrap_conf": self.bootstrap_conf,
            "kubelet_config": self.kubelet_config,
            "etcd_data": self.etcd_data,
            "etcd_service": self.etcd_service,
            "unfinished": self.unfinished,
            "unfinished_role": self.unfinished_role,
            "running": self.running,
            "node_registered": self.node_registered,
            "cluster_config": self.cluster_config,
            "control_plane_label": self.control_plane_label,
            "etcd_member": self.etcd_member,
            "serves": self.serves,
            "etcd_works": self.etcd_works,
            "was_member": self.was_member,
        }


# The fix in every refusal of a partially set up node.
WAY_OUT = (
    "run again with kubeops_on_partial=resume (continues and keeps the data), or kubeops_on_partial=reset (resets "
    "this node first and moves its etcd data aside; a former cluster member also needs kubeops_confirm)"
)


@dataclass(frozen=True)
class NodeState:
    """The conclusion.

    Attributes:
        state: ``absent``, ``partial`` or ``complete``.
        role: ``control_plane``, ``worker`` or ``none``.
        evidence: sentences that led to the conclusion; never empty for ``partial``. Those of a ``complete`` node say
            what it lacks and works without.
    """

    state: str
    role: str
    evidence: tuple[str, ...] = ()


def classify(markers: Markers) -> NodeState:
    """Conclude the state and role of a node from its markers."""
    role = _role(markers)
    missing = _missing(markers, role)
    if markers.unfinished:
        return NodeState(PARTIAL, role, (_unfinished(markers), *missing))
    if role == NO_ROLE:
        return NodeState(ABSENT, role, _leftovers(markers))
    return NodeState(PARTIAL if missing and not works(markers.as_dict()) else COMPLETE, role, missing)


def has_stacked_etcd_data(markers: MarkerData) -> bool:
    """Tell whether there is etcd data that kubeadm's static pod wrote, or that a control plane would start on."""
    on_worker = markers.get("etcd_service") and markers.get("unfinished_role") == WORKER
    return bool(markers.get("etcd_data") and not on_worker)


def works(markers: MarkerData) -> bool:
    """Tell whether a control plane's API server or etcd is serving. Such a node is repaired, never reset.

    An API server without kubeadm-config belongs to an unfinished init, or to an etcd that started empty.
    """
    if markers.get("cluster_config") is False or markers.get("etcd_member") is False:
        return False
    return bool(markers.get("serves") or markers.get("etcd_works"))


def was_member(markers: MarkerData) -> bool:
    """Tell whether a partial node may have belonged to a cluster: only our own first init or join rules it out."""
    return bool(markers.get("was_member") or not markers.get("unfinished"))


def goes_on(markers: MarkerData) -> bool:
    """Tell whether the next run resumes automatically: our own init or join stopped before data could be lost.

    That is before etcd wrote a byte and, in a join, before the kubelet had an identity to register its Node with.
    """
    if has_stacked_etcd_data(markers) or markers.get("running"):
        return False
    began = markers.get("unfinished")
    return began == "init" or (began == "join" and not markers.get("kubelet_conf"))


def _role(markers: Markers) -> str:
    # A worker can run a member of an external etcd.
    worker = markers.node_registered and markers.control_plane_label is False
    if markers.manifests or markers.admin_conf or (markers.etcd_data and not markers.etcd_service and not worker):
        return CONTROL_PLANE
    if markers.unfinished_role:
        return markers.unfinished_role
    if markers.kubelet_conf or markers.bootstrap_conf or markers.kubelet_config:
        return WORKER
    return NO_ROLE


def _missing(markers: Markers, role: str) -> tuple[str, ...]:
    findings: list[str] = []
    if role == NO_ROLE:
        return ()
    findings += _missing_kubelet(markers)
    if role == CONTROL_PLANE:
        findings += _missing_control_plane(markers)
    return tuple(findings)


def _missing_kubelet(markers: Markers) -> list[str]:
    checks = (
        (markers.kubelet_conf, "/etc/kubernetes/kubelet.conf is missing: the kubelet has no credentials"),
        (markers.kubelet_config, "/var/lib/kubelet/config.yaml is missing"),
        (markers.ca, "/etc/kubernetes/pki/ca.crt is missing"),
        (
            not markers.bootstrap_conf,
            "/etc/kubernetes/bootstrap-kubelet.conf still exists: TLS bootstrap did not finish",
        ),
        (markers.node_registered is not False, "the cluster has no Node with this name"),
    )
    return [text for good, text in checks if not good]


def _missing_control_plane(markers: Markers) -> list[str]:
    absent = [name for name in static_pod.KUBERNETES if name not in markers.manifests]
    checks = (
        (not absent, "static pod manifests are missing: " + ", ".join(absent)),
        (markers.admin_conf, "/etc/kubernetes/admin.conf is missing"),
        (
            "etcd" in markers.manifests or not markers.local_etcd,
            "the API server expects an etcd on this node, but its manifest is missing",
        ),
        (markers.cluster_config is not False, "the kubeadm-config ConfigMap is missing: kubeadm init did not finish"),
        (markers.control_plane_label is not False, "the Node lacks the control plane label"),
        (markers.etcd_member is not False, "this node's etcd member was removed from the etcd cluster"),
    )
    return [text for good, text in checks if not good]


def _unfinished(markers: Markers) -> str:
    if markers.running:
        return f"kubeadm {markers.unfinished} is running on this node now"
    return f"kubeadm {markers.unfinished} started on this node and did not finish"


def _leftovers(markers: Markers) -> tuple[str, ...]:
    """A CA without anything else is not a cluster: kubeadm init uses it as the cluster CA."""
    return ("/etc/kubernetes/pki/ca.crt exists: kubeadm would use this CA",) if markers.ca else ()
