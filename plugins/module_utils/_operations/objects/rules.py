# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which objects are restored, in which order, and without which fields (pure)."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from copy import deepcopy
from typing import Any

from .model import (
    ACCOUNT,
    CLAIM,
    DEFINITION,
    JOB,
    NAMESPACE,
    POD,
    SECRET,
    SERVICE,
    UNFINISHED,
    VOLUME,
    Body,
    Key,
    key_of,
)

# They describe running processes and machines, which write them again.
TRANSIENT = frozenset({
    "CertificateSigningRequest.certificates.k8s.io", "ComponentStatus", "CSINode.storage.k8s.io",
    "CSIStorageCapacity.storage.k8s.io", "Event", "Event.events.k8s.io", "IPAddress.networking.k8s.io",
    "Lease.coordination.k8s.io", "LeaseCandidate.coordination.k8s.io", "Node", "ResourceSlice.resource.k8s.io",
    "VolumeAttachment.storage.k8s.io",
})  # fmt: skip
SLICE = "EndpointSlice.discovery.k8s.io"
# A controller that owns one of these creates it again. Other owned objects, such as Secrets, may have unique data.
GENERATED = (POD, JOB, SLICE, "ReplicaSet.apps", "ControllerRevision.apps")
FIRST = (NAMESPACE, DEFINITION, ACCOUNT, "StorageClass.storage.k8s.io", VOLUME, CLAIM)
WORKLOADS = (
    POD, JOB, "CronJob.batch", "DaemonSet.apps", "Deployment.apps", "ReplicaSet.apps", "ReplicationController",
    "StatefulSet.apps",
)  # fmt: skip
# It holds no data, and its controller's admission webhook may be among the workloads.
INGRESS = "Ingress.networking.k8s.io"
# These could reject the other objects: a quota until its usage is computed, a webhook until its pods run.
LAST = ("ResourceQuota", "APIService.apiregistration.k8s.io")
ADMISSION_GROUP = ".admissionregistration.k8s.io"
DATA_RANK, WORKLOAD_RANK, CUSTOM_RANK, LAST_RANK = range(len(FIRST), len(FIRST) + 4)
# A claim with bind-completed becomes Lost if its volume does not have the claim's UID: see syncBoundClaim in
# pkg/controller/volume/persistentvolume/pv_controller.go of Kubernetes.
CONTROLLER_ANNOTATIONS = (
    "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller", "volume.kubernetes.io/selected-node",
    "deployment.kubernetes.io/revision", "deprecated.daemonset.template.generation",
    "kubernetes.io/service-account.uid", UNFINISHED,
)  # fmt: skip
JOB_LABELS = ("controller-uid", "batch.kubernetes.io/controller-uid")
FINISHED = "it had finished, and would run again"
TOKEN = "kubernetes.io/service-account-token"
LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def rank(kind: str, *, custom: bool) -> int:
    """Return the kind's position in a restore. Data comes before the controllers that would generate it anew."""
    if kind in FIRST:
        return FIRST.index(kind)
    if kind in LAST or kind.endswith(ADMISSION_GROUP):
        return LAST_RANK
    return CUSTOM_RANK if custom or kind == INGRESS else WORKLOAD_RANK if kind in WORKLOADS else DATA_RANK


def owners(body: Body) -> list[Body]:
    """Return the object's owner references."""
    return list(body["metadata"].get("ownerReferences") or ())


def replaceable(body: Body) -> bool:
    """Whether its controller may delete the restored object to create its own, as CloudNativePG does with Services."""
    return key_of(body).kind not in (CLAIM, VOLUME, SECRET) and any(owner.get("controller") for owner in owners(body))


def terminating(body: Body) -> bool:
    """Whether the object is being deleted."""
    return bool(body["metadata"].get("deletionTimestamp"))


def retained(volume: Body) -> bool:
    """Whether a PersistentVolume keeps its data after its claim is deleted."""
    return bool(volume.get("spec", {}).get("persistentVolumeReclaimPolicy") == "Retain")


def managers(body: Body) -> list[Body]:
    """Return the field managers to restore. Without them, the next server-side apply would report conflicts."""
    found = body["metadata"].get("managedFields") or ()
    return list(found) if any(entry["operation"] == "Apply" for entry in found) else []


def generated(body: Body, service: Body) -> bool:
    """Whether Kubernetes or a controller maintains the object. service: the Service with the same name, if any."""
    key, labels = key_of(body), body["metadata"].get("labels") or {}
    return (
        any((key.kind in GENERATED and owner.get("controller")) or owner["kind"] == POD for owner in owners(body))
        or (key.kind, key.name) == ("ConfigMap", "kube-root-ca.crt")
        or (key.kind == "Endpoints" and bool(service.get("spec", {}).get("selector")))
        or "endpoints.kubernetes.io/managed-by" in labels
        or key in (Key(kind, "default", "kubernetes") for kind in (SERVICE, "Endpoints", SLICE))
        or "kube-aggregator.kubernetes.io/automanaged" in labels
    )


def obsolete(body: Body) -> str:
    """Return why a missing object must not be created again; empty if it may."""
    kind, status = key_of(body).kind, body.get("status") or {}
    if terminating(body):
        return "it was being deleted when the snapshot was taken"
    if kind == VOLUME and body["spec"].get("claimRef") and not retained(body):
        return "its reclaim policy deleted its storage"
    conditions = (status.get("conditions") or ()) if kind == JOB else ()
    met = {condition["type"] for condition in conditions if condition["status"] == "True"}
    if met & {"Complete", "Failed"} or (kind == POD and status.get("phase") in ("Succeeded", "Failed")):
        return FINISHED
    return ""


def portable(original: Body) -> Body:
    """Return a copy without status, owners, and the fields that belong to one instance of the object."""
    kept = ("name", "namespace", "labels", "annotations", "finalizers")
    metadata = {name: original["metadata"][name] for name in kept if name in original["metadata"]}
    body = deepcopy({**{name: part for name, part in original.items() if name != "status"}, "metadata": metadata})
    kind, spec = key_of(body).kind, body.get("spec", {})
    _drop(body["metadata"].get("annotations"), *CONTROLLER_ANNOTATIONS)
    if kind == VOLUME:
        # Without a UID, the volume is reserved for the next claim of that name (syncVolume in pv_controller.go).
        _drop(spec.get("claimRef"), "uid", "resourceVersion")
    elif kind == POD:
        _drop(spec, "nodeName", "ephemeralContainers")
    elif kind == JOB and not spec.get("manualSelector"):
        _drop(spec, "selector")
        _drop(body["metadata"].get("labels"), *JOB_LABELS)
        _drop(spec["template"]["metadata"].get("labels"), *JOB_LABELS)
    elif kind == SECRET and body.get("type") == TOKEN:
        _drop(body, "data")  # the token has the old ServiceAccount's UID
    elif kind == "ClusterRole.rbac.authorization.k8s.io" and "aggregationRule" in body:
        _drop(body, "rules")
    body["metadata"] = {name: value for name, value in body["metadata"].items() if value}
    return body


def without_secrets(body: Body) -> Body:
    """Return the object, with empty values if it is a Secret."""
    if key_of(body).kind != SECRET:
        return body
    masked = deepcopy({**body, "data": dict.fromkeys(body.get("data") or (), "")})
    _drop(masked["metadata"].get("annotations"), LAST_APPLIED)
    return masked


def addresses(service: Body) -> list[str | int]:
    """Return a Service's cluster IPs and node ports."""
    spec = service["spec"]
    ports = [spec.get("healthCheckNodePort"), *(port.get("nodePort") for port in spec.get("ports") or ())]
    return [address for address in (*(spec.get("clusterIPs") or ()), *ports) if address and address != "None"]


def reallocate(service: Body, taken: Collection[str | int], live: Body | None = None) -> None:
    """Give up the taken addresses, for those of the live Service or for new ones. Cluster IPs cannot be changed."""
    spec, current = service["spec"], (live or {}).get("spec", {})
    ports = {port.get("name"): port for port in current.get("ports") or ()}
    both_allocated = all(side.get("clusterIP", "None") != "None" for side in (spec, current))
    if both_allocated or any(address in taken for address in spec.get("clusterIPs") or ()):
        _take(spec, current, "clusterIP", "clusterIPs")
    if spec.get("healthCheckNodePort") in taken:
        _take(spec, current, "healthCheckNodePort")
    for port in spec.get("ports") or ():
        if port.get("nodePort") in taken:
            _take(port, ports.get(port.get("name"), {}), "nodePort")


def differences(old: Any, new: Any, path: str = "") -> Iterator[str]:
    """Yield the paths of the fields that differ. Values are left out, because any object may hold a password."""
    if old == new or path == "metadata.finalizers":
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for name in sorted({*old, *new}):
            yield from differences(old.get(name), new.get(name), f"{path}.{name}" if path else name)
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new)):
            yield from differences(*pair, f"{path}[{index}]")
    else:
        yield path


def overwritten(live: Body, wanted: Body) -> Body:
    """Return the live object with the wanted content. What portable() leaves out stays as it is."""
    finalizers = {"finalizers": live["metadata"].get("finalizers", [])}
    result = _merged(live, portable(live), wanted)
    return {**result, "metadata": {**result["metadata"], **finalizers}}


def _merged(live: Body, compared: Body, wanted: Body) -> Body:
    result = {name: value for name, value in live.items() if name not in compared}
    for name, value in wanted.items():
        nested = isinstance(value, dict) and isinstance(live.get(name), dict)
        result[name] = _merged(live[name], compared.get(name, {}), value) if nested else value
    return result


def _take(target: Body, source: Body, *names: str) -> None:
    _drop(target, *names)
    target.update({name: source[name] for name in names if name in source})


def _drop(mapping: Body | None, *names: str) -> None:
    for name in names:
        (mapping or {}).pop(name, None)
