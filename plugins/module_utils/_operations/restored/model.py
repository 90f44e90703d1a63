# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore must not take back, because the machines have it now (pure)."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..._health.system_objects.model import COREFILE, KUBEADM_CONFIG, KUBELET_CONFIG, PROXY_CONFIG, Item, Key
from ..._network.dns.coredns import RECORD

CLUSTER = "ClusterConfiguration"
DNS_RECORD = Key("ConfigMap", RECORD, "kube-system")
# The ConfigMaps with settings of the cluster, and the key in their data.
SETTINGS = {
    KUBEADM_CONFIG: CLUSTER,
    KUBELET_CONFIG: "kubelet",
    PROXY_CONFIG: "config.conf",
    COREFILE: "Corefile",
    DNS_RECORD: "record",
}
# Most requests of this collection name neither a field manager nor a user agent.
MANAGERS = {"kubeadm", "kubeops", "unknown"}
UPDATE, CREATE, REPLACE, DELETE = "update", "create", "replace", "delete"


@dataclass(frozen=True)
class Machines:
    """What the files of the control plane say. A value is empty if it is unknown. The CAs are in PEM format."""

    version: str = ""
    endpoint: str = ""
    ca: str = ""
    front_proxy_ca: str = ""
    cgroup_driver: str = ""


@dataclass(frozen=True)
class Before:
    """The cluster just before the restore. It is empty if no API server was responding.

    settings: by name of the ConfigMap. addons: their workloads. nodes: Node objects by name.
    access: see access.present. uid: that of the namespace kube-system. cilium: see cilium.read.
    """

    settings: Mapping[str, str] = field(default_factory=dict)
    addons: Mapping[str, Item] = field(default_factory=dict)
    nodes: Mapping[str, Item] = field(default_factory=dict)
    access: Sequence[str] = field(default_factory=list)
    uid: str = ""
    cilium: Mapping[str, Any] = field(default_factory=dict, repr=False)


def agreed(nodes: Sequence[Mapping[str, Any]]) -> Machines:
    """The values that all control plane nodes share. They differ in an unfinished upgrade, rotation or move."""
    found = {name: {node.get(name, "") for node in nodes} for name in vars(Machines())}
    return Machines(**{name: values.pop() for name, values in found.items() if len(values) == 1})


def digest(text: str) -> str:
    """Stands for settings in results, since they can contain secrets."""
    return hashlib.sha256(text.encode()).hexdigest()


def is_managed(item: Item, *path: str) -> bool:
    """Whether only kubeadm and this collection have set a field of an object, and the fields below it."""
    found = set()
    for entry in item["metadata"].get("managedFields", ()):
        fields = entry.get("fieldsV1")
        for name in path:
            fields = (fields or {}).get(f"f:{name}")
        if fields is not None:
            found.add(entry.get("manager", ""))
    return bool(found) and found <= MANAGERS
