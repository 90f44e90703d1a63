# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compares the cluster's system objects with those of a new cluster, for diagnosis and repair. Changes nothing."""

from __future__ import annotations

from collections.abc import Sequence
from urllib.parse import urlsplit

from ..._core import mappings, paths
from ..._core.runner import Runner
from ..._kube.api import ApiClient
from ..._kubeadm import anonymous_access, cluster_configuration, config
from ..state import ClusterState
from . import addon_probe, config_maps, from_kubeadm, rbac, workloads
from .model import CLUSTER_INFO, KUBEADM_CONFIG, KUBELET_CONFIG, Fault, Key

CLUSTER = "ClusterConfiguration"
COMPONENTS = ("KubeletConfiguration", "KubeProxyConfiguration")
API_SERVICE = Key("Service", "kubernetes", "default")
PUBLIC_ACCESS = Key("RoleBinding", anonymous_access.BINDING, "kube-public")


def faults(runner: Runner, client: ApiClient, documents: Sequence[config.Document] = ()) -> list[Fault]:
    """The faults, in the order of their repair. documents: the inventory's, for settings that the cluster has lost."""
    api = ClusterState.of(client)
    stored = stored_configuration(api)
    components = [document for document in documents if document["kind"] in COMPONENTS]
    wanted = from_kubeadm.objects(runner, api.url, stored or _substitute(api, documents), components)
    # Without any configuration, the add-ons' images and addresses are unknown.
    known = [name for name, key in addon_probe.WORKLOADS.items() if key in wanted and (stored or documents)]
    used = [name for name in known if addon_probe.in_use(api, name)]
    wanted = {key: item for key, item in wanted.items() if addon_probe.addon_of(key) in ("", *used)}
    if cluster_configuration.certificates_dir(stored) == paths.KUBESPRAY_PKI:
        del wanted[PUBLIC_ACCESS]  # its option remove_anonymous_access deletes that
    found = list(rbac.faults(api, wanted))
    for key in (CLUSTER_INFO, KUBEADM_CONFIG, KUBELET_CONFIG):
        found += config_maps.faults(key, api.get(key.path), wanted[key])
    if service := api.get(API_SERVICE.path):
        found += workloads.api_service(service, urlsplit(api.url).port or 443)
    return found + [fault for name in used for fault in addon_probe.faults(api, name, wanted)]


def stored_configuration(api: ApiClient) -> str:
    """The cluster's ClusterConfiguration; empty if it is lost or invalid."""
    text = str(((api.get(KUBEADM_CONFIG.path) or {}).get("data") or {}).get(CLUSTER, ""))
    return "" if config_maps.defect(CLUSTER, text) else text


def _substitute(api: ApiClient, documents: Sequence[config.Document]) -> str:
    """The inventory's ClusterConfiguration, or the defaults, with the version that is running."""
    by_kind = {document["kind"]: document for document in documents}
    skipped = by_kind.get("InitConfiguration", {}).get("skipPhases", ())
    parts = {"dns": "addon/coredns", "proxy": "addon/kube-proxy"}
    known = {
        "apiVersion": config.API_VERSIONS[CLUSTER],
        "kind": CLUSTER,
        "kubernetesVersion": (api.get("/version") or {})["gitVersion"],
        **{part: {"disabled": True} for part, phase in parts.items() if phase in skipped},
    }
    return config.dump([mappings.merge(by_kind.get(CLUSTER, {}), known)])
