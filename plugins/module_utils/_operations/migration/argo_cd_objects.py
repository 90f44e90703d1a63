# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds Argo CD's objects among those that a migration may change or delete."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..._kube import argo_cd
from ..._kube.api import ApiClient, object_path
from ..._kube.apply.objects import Object, key
from ..._network.cni import calico_probe, installed, policies
from . import kube_proxy
from .network_cluster import DAEMON_SETS


def observe(api: ApiClient, flannel: Iterable[Mapping[str, Any]]) -> dict[str, list[str]]:
    """Their names, by the words of Part.changes. flannel: references to its objects."""
    agents = (item for item in api.items(DAEMON_SETS) if item["metadata"]["name"] in installed.BY_DAEMON_SET)
    references = [*({**item, "apiVersion": "apps/v1", "kind": "DaemonSet"} for item in agents), *flannel]
    paths = {
        "network": list(dict.fromkeys(map(_path, references))),
        "policies": [policies.DAEMON_SET],
        "kube-proxy": [kube_proxy.DAEMON_SET, *kube_proxy.OBJECTS],
        **{name: [object_path("configmaps", name, "kube-system")] for name in ("kubeadm-config", "kubelet-config")},
    }
    live = {area: [item for item in map(api.get, own) if item] for area, own in paths.items()}
    live.update({pool["spec"]["cidr"]: [{"kind": "IPPool", **pool}] for pool in calico_probe.custom(api, "ippools")})
    return {area: [str(key(item)) for item in own if argo_cd.manages(item)] for area, own in live.items()}


def _path(item: Object) -> str:
    metadata, group = item["metadata"], "" if item["apiVersion"] == "v1" else item["apiVersion"]
    return object_path(f"{item['kind'].lower()}s", metadata["name"], metadata.get("namespace", ""), group)
