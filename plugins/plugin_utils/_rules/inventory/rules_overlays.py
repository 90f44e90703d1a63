# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the user's extra fields in the kubeadm, kubelet and kube-proxy configuration (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._kubeadm import config, document_fields, overlay
from ....module_utils._version.version import KubeVersion, Minor
from ..._inventory.model import Inventory, Surroundings

EXTRA = "kubeops_kubeadm_extra"
OF_ONE_KIND = {
    "kubeops_kubelet_config": "KubeletConfiguration",
    "kubeops_kube_proxy_config": "KubeProxyConfiguration",
}
RULE = "variables.overlay"


def overlays(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Unknown kinds and fields would be ignored, or would stop the component that reads them."""
    version = inventory.value("kubeops_version")
    for variable, kind in OF_ONE_KIND.items():
        yield from _of_document(variable, "", kind, inventory.value(variable), version)
    extra = inventory.value(EXTRA)
    for kind, fields in extra.items() if isinstance(extra, Mapping) else ():
        if kind in config.API_VERSIONS:
            yield from _of_document(EXTRA, f"{kind}.", kind, fields, version)
        else:
            known = list(config.API_VERSIONS)
            meant = overlay.suggestion(kind, known)
            fix = f"write {meant}" if meant else f"use one of {', '.join(known)}"
            yield Finding(RULE, ERROR, "is not a kind of kubeadm configuration", fix, variable=EXTRA, value=str(kind))


def _of_document(variable: str, prefix: str, kind: str, fields: Any, version: Any) -> Iterator[Finding]:
    if not isinstance(fields, Mapping):
        if fields:
            yield Finding(
                RULE, ERROR, "must be a mapping of fields", "write NAME: VALUE", variable=variable, value=kind
            )
        return
    for (owner, name), since in document_fields.SINCE.items():
        if owner == kind and name in fields and is_older(version, since):
            message, fix = f"needs Kubernetes {Minor(*since)} or later", "remove it until the cluster is upgraded"
            yield Finding(RULE, ERROR, message, fix, variable=variable, value=f"{prefix}{name}")
    for problem in overlay.read(kind, fields).problems:
        path = f"{prefix}{problem.path}"
        if problem.unknown and is_newer(version):
            message = f"is passed on unchecked: {kind} of Kubernetes {Minor(*document_fields.NEWEST)} has no such field"
            fix = f"if it is misspelled, {problem.fix}" if problem.fix.startswith("write") else "check its spelling"
            yield Finding(RULE, WARNING, message, fix, variable=variable, value=path)
        else:
            yield Finding(RULE, ERROR, problem.what, problem.fix, variable=variable, value=path)


def is_newer(version: Any) -> bool:
    """Whether this Kubernetes version may have fields and patch targets that the collection does not know yet."""
    try:
        return KubeVersion.parse(version).line > Minor(*document_fields.NEWEST)
    except ValueError:
        return False


def is_older(version: Any, since: tuple[int, int]) -> bool:
    """Whether this Kubernetes version lacks what came with that minor version."""
    try:
        return KubeVersion.parse(version).line < Minor(*since)
    except ValueError:
        return False


def local_etcd(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """ValidateEtcd in kubeadm's validation.go rejects both. A new node has no kubeadm yet that could say so."""
    path, given = ("ClusterConfiguration", "etcd", "local"), inventory.value(EXTRA)
    for key in path:
        given = given.get(key) if isinstance(given, Mapping) else None
    # A take-over turns the members on the nodes into a stacked etcd, and gets its image from here.
    on_nodes = isinstance(external := inventory.value("kubeops_external_etcd"), Mapping) and external.get("on_nodes")
    if given and inventory.external_etcd and not on_nodes:
        message = "applies only to stacked etcd, but the cluster uses an external etcd"
        fix = "remove it; etcd_version and etcd_settings configure the hosts of the group etcd"
        yield Finding(RULE, ERROR, message, fix, variable=EXTRA, value=".".join(path))


RULES = (overlays, local_etcd)
