# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from a control plane what adoption.py needs to generate an inventory."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path, PurePosixPath
from typing import Any

from .._core import paths, side_by_side, simple_yaml
from .._core.errors import KubeopsError, Refusal
from .._core.runner import Runner
from .._host import static_pods
from .._host.runtime import classes, ownership
from .._kube import api_object, metadata
from .._kube.api import ApiClient, admin, object_path
from .._network.cni.installed import BY_DAEMON_SET
from . import installation, kubelet_settings, live_settings_probe, reconfigure
from .cluster_probe import ROLE_PREFIX
from .probe import own_node_name

PODS = "/api/v1/namespaces/kube-system/pods"
DAEMON_SETS = "/apis/apps/v1/daemonsets"
# API server load balancers, by the names of their pods or units.
BALANCERS = ("kube-vip", "nginx-proxy", "haproxy", "keepalived")
NETWORKS = tuple(BY_DAEMON_SET)
# Kubespray's, with auto_renew_certificates.
RENEWAL_TIMER = "k8s-certs-renew.timer"
KUBELET_SECONDS = 10.0
# They may contain credentials.
HEADERS = "staticPodURLHeader"


def probe(runner: Runner) -> dict[str, Any]:
    """Return what the cluster and this control plane say."""
    try:
        live = live_settings_probe.probe(runner)
    except KubeopsError as error:
        error.details["node"] = own_node_name() if static_pods.active() else ""  # for an inventory to repair it with
        raise
    if not live:
        raise Refusal(
            "the cluster is not fully initialized",
            seen="kubeadm has not finished, or the kubeadm-config ConfigMap is missing",
            fix="wait until kubeadm has finished, then run again",
            rule="cluster_unfinished",
        )
    with admin() as api:
        pods = [item["metadata"]["name"] for item in api.items(PODS)]
        daemon_sets = {item["metadata"]["name"] for item in api.items(DAEMON_SETS)}
        dns = api.get(object_path("deployments", "coredns", "kube-system", "apps/v1"))
        nodes = [node(item) for item in api.items(object_path("nodes", ""))]
        kubelets = _kubelets(api, [listed["name"] for listed in nodes if not listed["windows"]])
        runtime_classes = api.items(object_path("runtimeclasses", "", "", "node.k8s.io/v1"))
    return {
        "runtime_classes": {
            runtime_class["metadata"]["name"]: runtime_class["handler"]
            for runtime_class in runtime_classes
            if not classes.is_ours(runtime_class)
        },
        "kubelets": kubelets,
        "own_kubelet_fields": _own_fields(
            live["kubelet"], {name for settings in kubelets.values() for name in settings}
        ),
        "live": live,
        "node": own_node_name(),
        "version": reconfigure.own_version().lstrip("v"),
        "nodes": nodes,
        "balancers": balancers(pods, [name for name in BALANCERS if _runs(runner, name)]),
        "network": next((name for name in NETWORKS if name in daemon_sets), ""),
        "runtime_managed": bool(live["runtime"]) and ownership.managed(live["runtime"]),
        "coredns": dns is not None,
        "kubelet_flags": kubelet_settings.running_flags(),
        "kubespray": Path(paths.KUBESPRAY_KUBELET_FLAGS).exists(),
        "renewal_timer": RENEWAL_TIMER if _runs(runner, RENEWAL_TIMER) else "",
        **_programs(runner),
    }


def _kubelets(api: ApiClient, names: Iterable[str]) -> dict[str, dict[str, Any]]:
    """The configuration that each kubelet runs with; empty if it does not respond."""
    get = api.within(KUBELET_SECONDS).get
    found, __ = side_by_side.read({name: partial(get, f"{object_path('nodes', name)}/proxy/configz") for name in names})
    configs = {name: (response or {}).get("kubeletconfig", {}) for name, response in found.items()}
    return {name: {key: settings[key] for key in settings if key != HEADERS} for name, settings in configs.items()}


def _own_fields(cluster: str, names: Iterable[str]) -> list[str]:
    """Those fields in which this node's configuration file differs from the cluster's."""
    own, read = kubelet_settings.config(), simple_yaml.top_level
    return [name for name in sorted(names) if read(own, name) != read(cluster, name)]


def node(item: Mapping[str, Any]) -> dict[str, Any]:
    """Reduce a Node to what an inventory says of it (pure)."""
    labels, status = item["metadata"].get("labels", {}), item.get("status", {})
    info = status.get("nodeInfo", {})
    runtime = str(info.get("containerRuntimeVersion", "")).partition(":")[0]
    return {
        "name": item["metadata"]["name"],
        "addresses": api_object.internal_ips(item),
        "control_plane": f"{ROLE_PREFIX}control-plane" in labels,
        "windows": labels.get("kubernetes.io/os") == "windows",
        "version": str(info.get("kubeletVersion", "")).lstrip("v"),
        "runtime": live_settings_probe.RUNTIMES.get(runtime, ""),
        "labels": {name: labels[name] for name in given_labels(item["metadata"]) if name in labels},
        "taints": item.get("spec", {}).get("taints", []),
        **_runtimes(item),
    }


def _runtimes(item: Mapping[str, Any]) -> dict[str, list[Any]]:
    """runtimes: the node's kubeops_node_runtimes. handlers: its other ones, which containerd 1.x does not report."""
    own = classes.recorded(item)
    reported = {handler.get("name", "") for handler in item.get("status", {}).get("runtimeHandlers") or ()}
    found: dict[str, list[Any]] = {
        "runtimes": [handler.entry() for handler in own],
        "handlers": sorted(reported - {"", "runc", *(handler.name for handler in own)}),
    }
    return {key: value for key, value in found.items() if value}


def given_labels(own: Mapping[str, Any]) -> list[str]:
    """Return the names of the labels that users set on a Node (pure). Controllers restore their own."""
    by_people = [entry for entry in own.get("managedFields", []) if entry.get("manager", "").startswith("kubectl")]
    fields = [entry.get("fieldsV1", {}).get("f:metadata", {}).get("f:labels", {}) for entry in by_people]
    ours = json.loads(own.get("annotations", {}).get(metadata.LABELS_ANNOTATION, "[]"))
    return sorted({*ours, *(key[2:] for labels in fields for key in labels if key.startswith("f:"))})


def balancers(pods: Iterable[str], units: Iterable[str]) -> list[str]:
    """Return the names of BALANCERS that run as pods or as units (pure)."""
    seen = {name for name in BALANCERS for pod in pods if pod.startswith(name)}
    return [name for name in BALANCERS if name in {*seen, *units}]


def _runs(runner: Runner, unit: str) -> bool:
    return runner.run(["systemctl", "is-active", "--quiet", unit], check=False).rc == 0


def _programs(runner: Runner) -> dict[str, Any]:
    """Where the kubelet binary is, and whether a package installed it."""
    path = runner.which("kubelet") or "/usr/bin/kubelet"
    return {"bin_dir": str(PurePosixPath(path).parent), "packaged": installation.is_packaged(runner, path)}
