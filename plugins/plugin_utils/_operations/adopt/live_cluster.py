# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses the cluster settings that were read on a control plane node."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, Any

import yaml

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._health.system_objects import config_maps
from ....module_utils._health.system_objects.model import KUBEADM_CONFIG, KUBELET_CONFIG, PROXY_CONFIG
from ....module_utils._network.cni import vxlan
from ....module_utils._operations.restored.model import SETTINGS
from ..._inventory.live_settings import LiveCluster
from ..._rules import migration
from ..._run.control_plane import GROUP

if TYPE_CHECKING:
    from ....module_utils._core.live_model import Probed

# The ConfigMap that each document of the answer comes from.
SOURCES = {"cluster": KUBEADM_CONFIG, "kubelet": KUBELET_CONFIG, "kube_proxy": PROXY_CONFIG}


def read(answer: Probed, groups: Mapping[str, Any], known: Collection[str]) -> LiveCluster:
    """Parse the documents, which the node returns as text. known: names of the variables that are set."""
    defaults = [document for document in yaml.safe_load_all(answer["defaults"]) if document]
    own_balancer = answer["balanced"] or "kubeops_vip" in known or bool(groups.get("load_balancers"))
    return LiveCluster(
        cluster=_document(answer, "cluster"),
        kubelet=_document(answer, "kubelet"),
        kube_proxy=_document(answer, "kube_proxy"),
        defaults={document["kind"]: document for document in defaults},
        addons=tuple(answer["addons"]),
        api_port=answer["api_port"],
        runtime=answer["runtime"],
        network=answer["network"],
        vxlan=_vxlan(answer, groups),
        calico_encapsulation=answer.get("calico_encapsulation", "") if answer["network"] == "calico" else "",
        other_balancer=len(groups.get(GROUP, [])) > 1 and not own_balancer,
        etcd_hosts=bool(groups.get("etcd")),
        service_subnets=tuple(answer.get("service_subnets", ())),
        hardening=answer.get("hardening", ""),
    )


def refuse_migration(answer: Probed) -> None:
    """An adopted inventory would keep the temporary settings, and mix old and new values."""
    if found := migration.of_records([answer.get("migration")]):
        raise Refusal(
            "a migration is unfinished, so no inventory describes this cluster",
            found.text,
            "finish it with migrate_cluster and the inventory that began it, then run adopt_cluster again",
            rule="migration.unfinished",
        )


def without_damage(answer: Mapping[str, Any]) -> dict[str, Any]:
    """For a repair: an unreadable document counts as missing, if the diagnosis also finds it damaged."""
    return {**answer, **{name: "" for name in SOURCES if _is_lost(answer, name)}}


def _is_lost(answer: Mapping[str, Any], name: str) -> bool:
    try:
        _document(answer, name)
    except KubeopsError:
        return bool(config_maps.defect(SETTINGS[SOURCES[name]], answer[name]))
    return False


def _document(answer: Mapping[str, Any], name: str) -> dict[str, Any]:
    """Raises KubeopsError. It does not quote the text, which may contain secrets."""
    try:
        document = yaml.safe_load(answer[name]) or {}
    except (yaml.YAMLError, ValueError) as error:  # ValueError: a date that does not exist
        mark = getattr(error, "problem_mark", None)
        problem = f"is not valid YAML at line {mark.line + 1}" if mark else "is not valid YAML"
    else:
        if isinstance(document, dict):
            return document
        problem = "is not a YAML mapping"
    config_map, key = SOURCES[name].name, SETTINGS[SOURCES[name]]
    raise KubeopsError(
        f"the ConfigMap {config_map} in kube-system cannot be read",
        f"its key {key} {problem}",
        f"correct it with kubectl -n kube-system edit configmap {config_map}, or run diagnose_cluster",
    )


def _vxlan(answer: Probed, groups: Mapping[str, Any]) -> str:
    """flannel's default settings need no variable, unless Windows workers would make the collection change them."""
    found = answer["vxlan"] if answer["network"] == "flannel" else ""
    return found if found == vxlan.WINDOWS or groups.get("windows_workers") else ""
