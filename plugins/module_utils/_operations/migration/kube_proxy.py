# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces kube-proxy with Cilium's implementation of Services, node by node.

A Node's label keeps kube-proxy off it, and selects it for a CiliumNodeConfig, as in Cilium's
Documentation/configuration/per-node-config.rst.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping
from typing import Any, TypedDict

from ..._core import simple_yaml
from ..._core.runner import Runner
from ..._kube import workload
from ..._kube.api import AS_KUBEADM, MERGE_PATCH, ApiClient, config_map_data, object_path
from ..._kubeadm import journal
from . import cilium_cluster, cilium_node, network_cluster, network_leftovers, network_node, network_settings
from .cilium_cluster import NAMESPACE
from .flannel import RBAC
from .network_model import CILIUM, LABEL

Settings = Mapping[str, Any]
Object = Mapping[str, Any]

NAME = "kube-proxy"
DAEMON_SET = object_path("daemonsets", NAME, NAMESPACE, workload.APPS)
# cmd/kubeadm/app/phases/addons/proxy/proxy.go. The ConfigMap is the last sign of the add-on.
OBJECTS = (
    object_path("clusterrolebindings", "kubeadm:node-proxier", group=RBAC),
    object_path("rolebindings", NAME, NAMESPACE, RBAC),
    object_path("roles", NAME, NAMESPACE, RBAC),
    object_path("serviceaccounts", NAME, NAMESPACE),
    object_path("configmaps", NAME, NAMESPACE),
)
NODE_CONFIG = "kubeops-migration"
NODE_CONFIGS = object_path(cilium_cluster.NODE_CONFIGS, "", NAMESPACE, cilium_cluster.API)
UNLABELLED = {"key": LABEL, "operator": "DoesNotExist"}
REQUIRED = "requiredDuringSchedulingIgnoredDuringExecution"
# The fields of KubeProxyConfiguration that change what Services do, or what others can read of kube-proxy.
NOTABLE = ("nodePortAddresses", "masqueradeAll", "metricsBindAddress", "healthzBindAddress")


class State(TypedDict):
    """runs: whether the cluster has its DaemonSet. settings: those of NOTABLE that are set.

    sctp: the Services with such a port. balanced: those of the type LoadBalancer.
    """

    runs: bool
    mode: str
    settings: list[str]
    sctp: list[str]
    balanced: list[str]


def observe(_runner: Runner, api: ApiClient, settings: Settings) -> State:
    """settings: has `services` if they matter."""
    text = config_map_data(api, NAME).get(network_cluster.PROXY_KEY, "")
    services = api.items(object_path("services", "")) if settings.get("services") else []
    specs = {"{namespace}/{name}".format(**item["metadata"]): item["spec"] for item in services}
    return {
        "runs": api.get(DAEMON_SET) is not None,
        "mode": network_settings.scalar(text, "mode"),
        "settings": notable(text) if services else [],
        "sctp": [
            name for name, spec in specs.items() if any(port["protocol"] == "SCTP" for port in spec.get("ports", ()))
        ],
        "balanced": [name for name, spec in specs.items() if spec.get("type") == "LoadBalancer"],
    }


def notable(text: str) -> list[str]:
    """Those of NOTABLE that kube-proxy's configuration sets, at its top or in a mode's section (pure)."""
    parsed: Any = simple_yaml.parse(text, simple_yaml.as_typed) if text.strip() else {}
    sections = [parsed, *(section for section in parsed.values() if isinstance(section, dict))]
    return [name for name in NOTABLE if any(section.get(name) for section in sections)]


def terms(affinity: Object, *, exclude: bool) -> list[dict[str, Any]]:
    """The node selector terms of this affinity, with or without the exclusion of labelled Nodes (pure)."""
    found = []
    for term in affinity.get("nodeAffinity", {}).get(REQUIRED, {}).get("nodeSelectorTerms") or [{}]:
        others = [expression for expression in term.get("matchExpressions", ()) if expression != UNLABELLED]
        changed = {**term, "matchExpressions": [*others, UNLABELLED] if exclude else others}
        found.append({key: value for key, value in changed.items() if value})
    return [term for term in found if term]


def _set_affinity(api: ApiClient, *, exclude: bool) -> None:
    """This restarts kube-proxy on each node. Its rules stay meanwhile."""
    old = (api.get(DAEMON_SET) or {})["spec"]["template"]["spec"].get("affinity") or {}
    wanted = terms(old, exclude=exclude)
    new: Object | None = {"nodeAffinity": {REQUIRED: {"nodeSelectorTerms": wanted} if wanted else None}}
    if not wanted and {*old, *old.get("nodeAffinity", ())} <= {"nodeAffinity", REQUIRED}:
        new = None
    api.patch(DAEMON_SET + AS_KUBEADM, {"spec": {"template": {"spec": {"affinity": new}}}}, MERGE_PATCH)


def accept_both(runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Let the label decide who implements a node's Services. settings: has the agent's `options` for such nodes."""
    spec = {"nodeSelector": {"matchLabels": {LABEL: "true"}}, "defaults": settings["options"]}
    api.delete(f"{NODE_CONFIGS}/{NODE_CONFIG}")
    api.create(
        NODE_CONFIGS,
        {"apiVersion": cilium_cluster.API, "kind": "CiliumNodeConfig", "metadata": {"name": NODE_CONFIG}, "spec": spec},
    )
    _set_affinity(api, exclude=True)
    cilium_cluster.wait_for_operator(api)
    network_cluster.wait_for_agents(runner, api, settings)
    return True


def leave(runner: Runner, _settings: Settings) -> bool:
    """Stop the pods that are left on a drained node: their connections to Services would not survive the change."""
    cilium_node.show_configurations()
    network_node.stop_pods(runner, (network_node.AGENTS[CILIUM], NAME), any_plugin=True)
    return True


def switch_node(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """An agent reads its CiliumNodeConfig only when its pod starts."""
    network_cluster.label(api, settings["node"], "true" if settings["forward"] else None)
    time.sleep(cilium_cluster.SETTLE_SECONDS)
    for daemon_set in (cilium_cluster.AGENT, NAME):
        cilium_cluster.delete_pod(api, daemon_set, settings["node"])
    return True


def join(runner: Runner, _settings: Settings) -> bool:
    """Start the kubelet. Pods wait for the new agent's CNI configuration, which may differ in the plugin portmap."""
    with journal.exclusive(network_node.LOCK_SECONDS):
        network_leftovers.remove_configurations(CILIUM, backup=False)
        network_node.start_with_cilium(runner)
    return True


def clean(runner: Runner, settings: Settings) -> bool:
    """Remove kube-proxy's rules, unless it stays."""
    return bool(settings["forward"]) and network_leftovers.remove_proxy_rules(runner)


def keep_one(runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """Remove kube-proxy, or let it run everywhere again. Cilium's release has the inventory's values by now."""
    if settings["forward"]:
        network_cluster.store_configuration(runner, api, without_proxy)
        for path in (DAEMON_SET, *OBJECTS):
            api.delete(path)
    else:
        _set_affinity(api, exclude=False)
    api.delete(f"{NODE_CONFIGS}/{NODE_CONFIG}")
    network_cluster.remove_labels(api)
    network_cluster.wait_for_agents(runner, api, settings)
    return True


def without_proxy(stored: Object) -> dict[str, Any]:
    """A ClusterConfiguration with which kubeadm upgrade does not install kube-proxy. v1beta3 cannot say so (pure)."""
    return dict(stored) if stored["apiVersion"].endswith("v1beta3") else {**stored, "proxy": {"disabled": True}}


STEPS: dict[str, Callable[[Runner, Settings], bool]] = {"leave_proxy": leave, "join_proxy": join, "clean_proxy": clean}
CLUSTER_STEPS: dict[str, Callable[[Runner, ApiClient, Settings], bool]] = {
    "accept_proxies": accept_both,
    "switch_proxy": switch_node,
    "keep_proxy": keep_one,
}
