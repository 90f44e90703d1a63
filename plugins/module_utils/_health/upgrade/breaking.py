# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds workloads and node settings that newer Kubernetes versions break or no longer support (pure)."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ..._core import simple_yaml
from ..._version.version import Minor

Object = Mapping[str, Any]

# Its images are controller and controller-chroot.
INGRESS_NGINX = "ingress-nginx/controller"
# In-tree volume types that support SELinux mount options. CSI drivers declare it.
SELINUX_MOUNT_TYPES = ("fc", "iscsi")
# In-tree volume types that a kubelet cannot mount since a minor version (CHANGELOG-1.31.md and CHANGELOG-1.33.md).
REMOVED_VOLUME_TYPES = {"cephfs": Minor(1, 31), "rbd": Minor(1, 31), "gitRepo": Minor(1, 33)}
# The scheduler does not start if a profile enables these (invalidPlugins in pkg/scheduler/apis/config/validation).
REMOVED_SCHEDULER_PLUGINS = dict.fromkeys(("AzureDiskLimits", "CinderLimits", "EBSLimits", "GCEPDLimits"), Minor(1, 31))


def removed_scheduler_plugins(configuration: str) -> list[str]:
    """Those that a KubeSchedulerConfiguration enables."""
    try:
        document: Any = simple_yaml.parse(configuration)
        points = [point for profile in document["profiles"] for point in (profile.get("plugins") or {}).values()]
        enabled = {plugin["name"] for point in points if point for plugin in point.get("enabled") or ()}
    except (simple_yaml.NotRead, LookupError, TypeError, AttributeError):
        # Without its structure, a plugin that is only disabled counts too.
        return [name for name in REMOVED_SCHEDULER_PLUGINS if name in configuration]
    return sorted(enabled & REMOVED_SCHEDULER_PLUGINS.keys())


def removed_volumes(pods: Iterable[Object], volumes: Iterable[Object]) -> dict[str, list[str]]:
    """By removed volume type, the PersistentVolumes and the pods that use it."""
    users = [(f"PersistentVolume {volume['metadata']['name']}", volume["spec"]) for volume in volumes]
    users += [
        (f"pod {pod['metadata']['namespace']}/{pod['metadata']['name']}", volume)
        for pod in pods
        for volume in pod["spec"].get("volumes") or ()
    ]
    found = {kind: sorted({name for name, spec in users if kind in spec}) for kind in REMOVED_VOLUME_TYPES}
    return {kind: names for kind, names in found.items() if names}


def ingress_nginx(pods: Iterable[Object]) -> list[str]:
    """Namespaces in which the ingress-nginx controller runs."""
    found = (pod for pod in pods if any(INGRESS_NGINX in container["image"] for container in pod["spec"]["containers"]))
    return sorted({pod["metadata"]["namespace"] for pod in found})


def mixed_selinux_labels(pods: Iterable[Object]) -> dict[str, list[str]]:
    """By claim, as namespace/name, the pods that would mount it with different SELinux options."""
    users: dict[str, set[tuple[str, str]]] = {}
    for pod in pods:
        if pod.get("status", {}).get("phase") not in ("Succeeded", "Failed"):
            for claim, label in _mounts(pod):
                users.setdefault(f"{pod['metadata']['namespace']}/{claim}", set()).add((pod["metadata"]["name"], label))
    return {
        claim: sorted({name for name, __ in found})
        for claim, found in users.items()
        if len({label for __, label in found}) > 1
    }


def _mounts(pod: Object) -> Iterator[tuple[str, str]]:
    """Each claim with the label of its mount option; empty if the volume is mounted without one.

    That is so for a privileged container, without a level, and with the policy Recursive (https://kep.k8s.io/1710).
    """
    spec, common = pod["spec"], pod["spec"].get("securityContext") or {}
    claims = {
        volume["name"]: volume["persistentVolumeClaim"]["claimName"]
        for volume in spec.get("volumes") or ()
        if "persistentVolumeClaim" in volume
    }
    for container in (*spec["containers"], *(spec.get("initContainers") or ())):
        own = container.get("securityContext") or {}
        options = own.get("seLinuxOptions") or common.get("seLinuxOptions") or {}
        unlabelled = own.get("privileged") or common.get("seLinuxChangePolicy") == "Recursive"
        label = "" if unlabelled else options.get("level", "")
        yield from (
            (claims[mount["name"]], label) for mount in container.get("volumeMounts") or () if mount["name"] in claims
        )


def selinux_mount_claims(volumes: Iterable[Object], drivers: Iterable[Object]) -> set[str]:
    """Claims, as namespace/name, whose PersistentVolume supports SELinux mount options."""
    capable = {driver["metadata"]["name"] for driver in drivers if driver["spec"].get("seLinuxMount")}
    return {
        f"{spec['claimRef']['namespace']}/{spec['claimRef']['name']}"
        for spec in (volume["spec"] for volume in volumes)
        if "claimRef" in spec
        and (spec.get("csi", {}).get("driver") in capable or any(kind in spec for kind in SELINUX_MOUNT_TYPES))
    }


def last_subordinate_id(text: str, owners: Collection[str]) -> int:
    """The highest ID that /etc/subuid or /etc/subgid gives to one of these names or numbers; 0 for none."""
    rows = (line.strip().split(":") for line in text.splitlines())
    ranges = [row[1:] for row in rows if len(row) == 3 and row[0] in owners and all(map(str.isdecimal, row[1:]))]
    return max((int(first) + int(count) - 1 for first, count in ranges), default=0)
