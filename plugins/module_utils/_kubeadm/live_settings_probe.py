# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads on a control plane what live_settings.py judges. Documents stay text: nodes have no YAML library."""

from __future__ import annotations

import json
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .._core import files, paths, simple_yaml
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._host.files.model import MARKER
from .._host.hardening import probe as hardening
from .._host.packages.repositories import of_apt
from .._host.runtime import handlers
from .._kube import api_object, kubeconfig, nvidia_plugin, static_pod
from .._kube.api import admin, config_map_data, object_path
from .._network import service_ranges
from .._network.cni import bridge, calico, compatibility, installed, policies, vxlan, windows_manifest
from .._version.version import minor_of
from . import by_hand, cluster_configuration, generate, journal
from .cluster_probe import STATIC_PODS, node_summary
from .probe import own_node_name

if TYPE_CHECKING:
    from .._core.live_model import Probed

NAMESPACE = "kube-system"
DAEMON_SETS = object_path("daemonsets", "", group="apps/v1")
FIELD_MANAGER = "kubeops"
NETWORKS = {"kube-flannel-ds": "flannel", "calico-node": "calico", "cilium": "cilium"}
RUNTIMES = {"containerd": "containerd", "cri-o": "crio", "docker": "docker"}
RUNTIME_REPOSITORY = "kubeops-container-runtime"
HAPROXY_CONFIG = "/etc/haproxy/haproxy.cfg"
KINDS = "KubeletConfiguration,KubeProxyConfiguration"
TIMEOUT_SECONDS = 30.0
# The default of both flannel and Cilium.
VXLAN_PORT = 8472


def probe(runner: Runner, *, manual: bool = True) -> Probed:
    """Return the documents and what no document says; nothing while the cluster is still being created.

    manual: look for manual settings, which runs kubeadm several times.
    """
    with admin() as api:
        api.require_healthy()
        if journal.unfinished():  # admin.conf may have no permissions yet
            return {}
        texts = {
            name: config_map_data(api, name) for name in ("kubeadm-config", "kubelet-config", "kube-proxy", "coredns")
        }
        items = api.items(object_path("nodes", ""))
        daemon_sets = api.items(DAEMON_SETS)
        pods = api.items(STATIC_PODS)
        windows = windows_manifest.windows_nodes(items, api.items(windows_manifest.FLANNEL_PODS))
        ranges = service_ranges.read(api)
        enforced = policies.is_installed(api)
        flannel = config_map_data(api, "kube-flannel-cfg", "kube-flannel")
        agents = [item for item in daemon_sets if item["metadata"]["name"] == "cilium"]
        cilium = config_map_data(api, "cilium-config", agents[0]["metadata"]["namespace"]) if agents else {}
        coredns = api.get(object_path("deployments", "coredns", NAMESPACE, "apps/v1"))
    if not texts["kubeadm-config"]:
        return {}
    nodes = [node_summary(item) for item in items]
    unknown: dict[str, Any] = {"ready": False, "runtime_version": ""}
    node = next((found for found in nodes if found["name"] == own_node_name()), unknown)
    apiserver = static_pod.parse(files.read_text(f"{paths.MANIFESTS}/kube-apiserver.yaml") or "")
    controller_manager = files.read_text(f"{paths.MANIFESTS}/kube-controller-manager.yaml") or ""
    cluster = texts["kubeadm-config"].get("ClusterConfiguration", "")
    disabled = cluster_configuration.disabled_addons(cluster)
    proxy = any(item["metadata"]["name"] == "kube-proxy" for item in daemon_sets)
    # An add-on whose ConfigMap was deleted is damaged, not uninstalled.
    addons = {"coredns": texts["coredns"] or coredns, "kube-proxy": texts["kube-proxy"] or proxy}
    return {
        "cluster": cluster,
        "kubelet": texts["kubelet-config"].get("kubelet", ""),
        "kube_proxy": texts["kube-proxy"].get("config.conf", ""),
        "proxy_server": kubeconfig.server(texts["kube-proxy"].get("kubeconfig.conf", "")),
        "defaults": _defaults(runner),
        "addons": [name for name, found in addons.items() if found and name not in disabled],
        "api_port": int(apiserver.argument("secure-port", "6443")),
        "runtime_version": node["runtime_version"],
        "runtime_repository": _runtime_repository(),
        "runtime": RUNTIMES.get(node["runtime_version"].partition(":")[0], ""),
        "network": network(daemon_sets, node["ready"]),
        "networks": installed.networks(daemon_sets),
        "cilium_version": next(iter(compatibility.cilium_versions(compatibility.installed(daemon_sets))), ""),
        "cilium_at_pod_sockets": at_pod_sockets(cilium),
        "cilium_port": cilium_port(cilium, installed.networks(daemon_sets), flannel.get("net-conf.json", "")),
        "cilium_endpoints": installed.direct_endpoints(item["spec"]["template"] for item in agents),
        "sandbox_nodes": [
            item["metadata"]["name"]
            for item in items
            if any(handlers.label(name) in item["metadata"].get("labels", {}) for name in handlers.SANDBOXES)
        ],
        "network_policies": enforced,
        "service_subnets": service_ranges.extra(ranges),
        "in_service": node["ready"] and (coredns is None or bool(coredns.get("status", {}).get("availableReplicas"))),
        "vxlan": vxlan.of_network(flannel.get("net-conf.json", "")),
        "calico_encapsulation": calico.live_encapsulation(daemon_sets),
        "idle_windows": windows_manifest.idle(daemon_sets, windows),
        "windows_nodes": windows,
        "nvidia_plugins": nvidia_plugin.installed(daemon_sets),
        "nvidia_nodes": nvidia_plugin.offering(items),
        "windows_unrestricted": windows_manifest.unrestricted(daemon_sets),
        "hardening": hardening.recorded(),
        "kept_unit": files.read_text(paths.KUBELET_KEPT) or "",
        "etcd_servers": apiserver.argument("etcd-servers"),
        "own_autodetection": calico.has_own_autodetection(daemon_sets, FIELD_MANAGER),
        "balanced": MARKER in (files.read_text(HAPROXY_CONFIG) or ""),
        # The settings may name a file of the user's that has the same name.
        "rotating_ca": by_hand.is_of_rotation(controller_manager) and not by_hand.is_of_rotation(cluster),
        "migration": files.read_text(paths.MIGRATION) or "",
        "nodes": {
            item["metadata"]["name"]: api_object.internal_ips(item)
            for item in items
            if api_object.is_ready(item)  # another machine may have come in the place of one that is not
        },
        "advertised": advertised(pods),
        "pod_subnets": [node.as_dict() for node in bridge.from_api({"items": items})],
        "manual": _manual(runner, apiserver, pods) if manual else {},
    }


def advertised(pods: Iterable[Mapping[str, Any]]) -> dict[str, str]:
    """The address that each API server advertises, by node (pure). Its kubelet may use another interface."""
    servers = [pod for pod in pods if pod["metadata"]["labels"].get("component") == "kube-apiserver"]
    flags = {pod["spec"].get("nodeName", ""): by_hand.settings(pod).flags.get("advertise-address") for pod in servers}
    return {node: values[-1] for node, values in flags.items() if values}


def at_pod_sockets(config: Mapping[str, str]) -> bool:
    """Whether Cilium with this ConfigMap implements Services at the sockets of pods (pure; Cilium's pkg/kpr/kpr.go)."""
    enabled = {name for name, value in config.items() if value.lower() in ("true", "strict")}
    return bool(enabled & {"kube-proxy-replacement", "bpf-lb-sock"}) and "bpf-lb-sock-hostns-only" not in enabled


def cilium_port(config: Mapping[str, str], networks: Collection[str], flannel: str) -> int:
    """The UDP port that Cilium's tunnel has, or needs beside flannel; 0 for its default (pure).

    config: Cilium's ConfigMap. flannel: its net-conf.json.
    """
    if config or "flannel" not in networks:
        port = config.get("tunnel-port", "")
        return int(port) if port.isdecimal() else 0
    with suppress(ValueError, LookupError, TypeError):
        if json.loads(flannel)["Backend"]["Port"] not in (0, VXLAN_PORT):
            return 0
    return VXLAN_PORT + 1


def _manual(
    runner: Runner, apiserver: static_pod.StaticPod, pods: Iterable[Mapping[str, Any]]
) -> dict[str, dict[str, Any]]:
    """Manual settings by node and component. Empty while kubeadm and the API server differ in minor version."""
    version = runner.run(["kubeadm", "version", "--output", "short"], timeout=TIMEOUT_SECONDS, check=False)
    if minor_of(version.stdout) != minor_of(apiserver.version):
        return {}
    # The patches of the previous run, which may have been removed from the inventory since.
    used = sorted(Path(paths.KUBEOPS).glob("patches-*"), key=lambda path: path.stat().st_mtime)[-1:]
    try:
        generated = [
            generate.from_cluster(runner, "kubeadm", apiserver.version, apiserver, patches)
            for patches in ("", *map(str, used))
        ]
    except KubeopsError:
        return {}  # where kubeadm cannot read the cluster's configuration, kubeadm_reconfigure says why
    return manual_settings(_with_own_manifests(pods), generated, apiserver.version)


def _with_own_manifests(pods: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """Mirror pods lag behind an edit, so this node's are replaced with its files."""
    found, node = {pod["metadata"]["name"]: pod for pod in pods}, own_node_name()
    for name in generate.MANIFESTS:
        with suppress(simple_yaml.NotRead, LookupError, TypeError):  # then the mirror pod is all there is
            manifest: Any = simple_yaml.parse(files.read_text(f"{paths.MANIFESTS}/{name}.yaml") or "")
            if manifest["spec"]["containers"][0]["image"] and by_hand.settings(manifest):
                spec = {**manifest["spec"], "nodeName": node}
                found[f"{name}-{node}"] = {"metadata": {"labels": {"component": name}}, "spec": spec}
    return list(found.values())


def manual_settings(
    pods: Iterable[Mapping[str, Any]], generated: Iterable[Mapping[str, str]], version: str
) -> dict[str, dict[str, Any]]:
    """Compare the pods of all control planes with manifests that kubeadm generated (pure)."""
    variants = [
        {name: by_hand.settings(simple_yaml.parse(text)) for name, text in manifests.items()}  # type: ignore[arg-type]
        for manifests in generated
    ]
    found: dict[str, dict[str, Any]] = {}
    for pod in pods:
        component, node = pod["metadata"]["labels"].get("component", ""), pod["spec"].get("nodeName", "")
        others = [variant[component] for variant in variants if component in variant]
        own = static_pod.StaticPod(pod["spec"]["containers"][0]["image"]).version
        if others and (component == "etcd" or own == version):
            live = by_hand.settings(pod)
            lasting = {name: values for name, values in live.flags.items() if not by_hand.is_of_rotation(str(values))}
            added = by_hand.added(replace(live, flags=lasting), others)
            if added:
                found.setdefault(node, {})[component] = added.as_dict()
    return found


def network(daemon_sets: Iterable[Mapping[str, Any]], ready: bool) -> str:
    """Return the pod network that this collection applied; none if unmanaged; empty if there may be none yet."""
    for item in daemon_sets:
        metadata = item["metadata"]
        managers = [entry.get("manager") for entry in metadata.get("managedFields", [])]
        if metadata["name"] in NETWORKS and FIELD_MANAGER in managers:
            return NETWORKS[metadata["name"]]
    return "none" if ready else ""


def _runtime_repository() -> str:
    """URL of the repository that was added for the container runtime; empty for none."""
    return next((repository.url for repository in of_apt() if repository.name == RUNTIME_REPOSITORY), "")


def _defaults(runner: Runner) -> str:
    """What kubeadm writes where nothing is set; empty where it does not tell."""
    argv = ["kubeadm", "config", "print", "init-defaults", "--component-configs", KINDS]
    return runner.run(argv, timeout=TIMEOUT_SECONDS, check=False).stdout if runner.which("kubeadm") else ""
