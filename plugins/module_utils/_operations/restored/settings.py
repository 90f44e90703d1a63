# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the changes to kubeadm's restored ConfigMaps and add-ons (pure)."""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator, Mapping
from copy import deepcopy
from typing import Any

from ..._core.plan import Step
from ..._etcd.identity import fingerprints
from ..._health.system_objects.addon_probe import WORKLOADS
from ..._health.system_objects.model import CLUSTER_INFO, KUBEADM_CONFIG, KUBELET_CONFIG, PROXY_CONFIG, Item, Key
from ..._health.system_objects.workloads import pod_spec
from ..._kube import kubeconfig
from ..._kubeadm import addons, cluster_configuration, generate
from ..endpoint.cluster import ANNOTATION as ENDPOINT_ANNOTATION
from .model import CLUSTER, CREATE, DNS_RECORD, SETTINGS, UPDATE, Before, Machines

AUTHENTICATION = Key("ConfigMap", "extension-apiserver-authentication", addons.NAMESPACE)
OBJECTS = (*SETTINGS, CLUSTER_INFO, AUTHENTICATION, *WORKLOADS.values())
OWN = "kubeops.io/"
Objects = Mapping[Key, Item]


def text(restored: Objects, key: Key, name: str) -> str:
    """An entry of a ConfigMap; empty if there is none."""
    return str((restored.get(key, {}).get("data") or {}).get(name, ""))


def configuration(restored: str, machines: Machines) -> str:
    """The snapshot's ClusterConfiguration with the version and the endpoint of the machines."""
    found = generate.with_version(restored, machines.version) if machines.version else restored
    if machines.endpoint and cluster_configuration.endpoint(found) not in ("", machines.endpoint):
        return cluster_configuration.changed(found, machines.endpoint, cluster_configuration.names(found))
    return found


def kubelet(restored: str, machines: Machines) -> str:
    """The snapshot's KubeletConfiguration after a migration to systemd. An upgrade gives it to every kubelet."""
    migrated = machines.cgroup_driver == "systemd"
    return re.sub(r"(?m)^cgroupDriver: cgroupfs$", "cgroupDriver: systemd", restored) if migrated else restored


def config_maps(restored: Objects, before: Before, machines: Machines, cluster: str) -> Iterator[Step]:
    """cluster: the ClusterConfiguration that the cluster should have."""
    wanted = {key: {name: before.settings.get(key.name, "")} for key, name in SETTINGS.items()}
    wanted[KUBEADM_CONFIG] = {CLUSTER: cluster}
    if not wanted[KUBELET_CONFIG]["kubelet"]:
        wanted[KUBELET_CONFIG]["kubelet"] = kubelet(text(restored, KUBELET_CONFIG, "kubelet"), machines)
    old, new = map(cluster_configuration.endpoint, (text(restored, KUBEADM_CONFIG, CLUSTER), cluster))
    wanted[PROXY_CONFIG]["kubeconfig.conf"] = _moved(text(restored, PROXY_CONFIG, "kubeconfig.conf"), old, new)
    public = _moved(text(restored, CLUSTER_INFO, "kubeconfig"), old, new)
    if _differs(kubeconfig.certificate_authority(public, str(CLUSTER_INFO)), machines.ca):
        public = kubeconfig.with_value(public, kubeconfig.CA_DATA, base64.b64encode(machines.ca.encode()).decode())
    wanted[CLUSTER_INFO] = {"kubeconfig": public}
    cas = {"client-ca-file": machines.ca, "requestheader-client-ca-file": machines.front_proxy_ca}
    wanted[AUTHENTICATION] = {
        name: pem for name, pem in cas.items() if _differs(text(restored, AUTHENTICATION, name), pem)
    }
    for key, entries in wanted.items():
        data = {name: value for name, value in entries.items() if value and value != text(restored, key, name)}
        if data and (key in restored or key == DNS_RECORD):
            annotations = {ENDPOINT_ANNOTATION: None} if key in restored and old != new else {}
            body = {"metadata": {"name": key.name, "annotations": annotations}, "data": data}
            reason = f"the snapshot has an older {' and '.join(data)}"
            yield Step(UPDATE if key in restored else CREATE, str(key), reason, {"key": key, "body": body})


def _moved(config: str, old: str, new: str) -> str:
    """Unless the endpoint has moved, another server is deliberate, as for Kubespray's kube-proxy."""
    return kubeconfig.with_server(config, f"https://{new}") if new and new != old else config


def _differs(published: str, own: str) -> bool:
    found = [{*fingerprints(pem.encode())} for pem in (published, own)]
    return all(found) and found[0] != found[1]


def addon(restored: Item, before: Item | None, upgraded: Item | None) -> dict[str, Any]:
    """What to keep of an add-on's workload. upgraded: kubeadm's workload, if the cluster has another version now."""
    annotations = (before or restored)["metadata"].get("annotations", {})
    own = {name: text for name, text in annotations.items() if name.startswith(OWN)}
    same = before is None or (
        pod_spec(before) == pod_spec(restored) and own == addon(restored, None, None)["annotations"]
    )
    spec = deepcopy((restored if same or before is None else before)["spec"])
    spec.pop("selector")  # immutable
    if spec.get("replicas") == 0:
        del spec["replicas"]
    if upgraded and not before and addons.by_kubeadm(restored):
        images = {newer["name"]: newer["image"] for newer in pod_spec(upgraded)["containers"]}
        for container in spec["template"]["spec"]["containers"]:
            container["image"] = images.get(container["name"], container["image"])
    return {"annotations": own, "spec": spec}
