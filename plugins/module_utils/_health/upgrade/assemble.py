# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Combines node facts and cluster facts into the input of the version rules (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ..._kubeadm.cluster_probe import absent
from ..._version.model import (
    APISERVER,
    CONTROLLER_MANAGER,
    ETCD,
    KUBE_PROXY,
    KUBEADM,
    KUBECTL,
    KUBELET,
    NO_CGROUPS,
    SCHEDULER,
    Node,
    Observation,
    component_version,
    observation_from_mapping,
)
from .cluster import image_version

CONTROL_PLANE = "control-plane"
FROM_IMAGES = (APISERVER, CONTROLLER_MANAGER, SCHEDULER, ETCD)


@dataclass(frozen=True)
class Seen:
    """The input of the upgrade gates.

    Attributes:
        cluster: result of upgrade_cluster_facts.
        nodes: facts kubeops_upgrade by name of the Node; nodes that were not observed are absent.
        unreachable: inventory hosts that are unreachable.
        unjoined: reachable inventory hosts that have not joined the cluster.
        other_run: describes another upgrade in progress; empty if there is none.
        down: kubelet versions of the workers that are left out because they are down. cluster lacks these nodes.
    """

    cluster: Mapping[str, Any]
    nodes: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    unreachable: tuple[str, ...] = ()
    unjoined: tuple[str, ...] = ()
    other_run: str = ""
    down: Mapping[str, str] = field(default_factory=dict)

    @property
    def control_planes(self) -> list[str]:
        """Names of the nodes that run an API server."""
        return [pod["node"] for pod in self.cluster["components"] if pod["component"] == APISERVER]

    @property
    def absent(self) -> list[tuple[str, str]]:
        """The missing control plane static pods, as (node, component)."""
        return absent_components(self.cluster)

    @property
    def unobserved(self) -> list[str]:
        """Names of the cluster's nodes that have no facts."""
        return [node["name"] for node in self.cluster["nodes"] if node["name"] not in self.nodes]

    @property
    def compared_kubelets(self) -> list[str]:
        """Nodes whose kubelet configuration can be compared. During an upgrade, the cluster's copy is newer."""
        servers = {*self.cluster["api_servers"].values()}
        return [
            node["name"]
            for node in self.cluster["nodes"]
            if node["name"] in self.nodes and len({*map(_bare, (*servers, *_own_versions(node, self.nodes)))}) == 1
        ]


def absent_components(cluster: Mapping[str, Any]) -> list[tuple[str, str]]:
    """The missing control plane static pods, as (node, component)."""
    control_planes = [node["name"] for node in cluster["nodes"] if CONTROL_PLANE in node["roles"]]
    return absent(control_planes, cluster["components"])


def _own_versions(node: Mapping[str, Any], nodes: Mapping[str, Mapping[str, Any]]) -> tuple[str, str]:
    return node["version"], nodes[node["name"]]["binaries"].get(KUBEADM) or ""


def _bare(version: str) -> str:
    return version.lstrip("v")


def observation(seen: Seen, clients: Mapping[str, str]) -> Observation:
    """The running versions. Raises ValueError for an invalid version."""
    cluster = seen.cluster
    leaders = {member["name"] for member in cluster["etcd"]["members"] if member["leader"]}
    observed = observation_from_mapping(
        {
            "nodes": [
                {
                    **_from_node(seen.nodes.get(node["name"], {}), _proxy_gates(node["name"], cluster)),
                    "name": node["name"],
                    "control_plane": node["name"] in seen.control_planes,
                    "components": _components(node, seen),
                    "etcd_leader": node["name"] in leaders,
                }
                for node in cluster["nodes"]
            ],
            "coredns": cluster["coredns"],
            "etcd_pinned": cluster["etcd_pinned"],
            "coredns_pinned": cluster["coredns_pinned"],
            "external_etcd": _external(cluster["etcd"]),
            "clients": clients,
        }
    )
    configured = component_version(cluster["configured"]) if cluster.get("configured") else None
    nodes = tuple(_with_configured(_with_trial(node, seen), cluster) for node in observed.nodes)
    return replace(observed, nodes=nodes, configured=configured)


def _with_configured(node: Node, cluster: Mapping[str, Any]) -> Node:
    """An upgrade generates the manifests from kubeadm's configuration, so its flags count too."""
    stored = {part: own for part, own in cluster.get("configured_settings", {}).items() if part in node.flags}
    flags = {part: tuple(sorted({*node.flags[part], *own["flags"]})) for part, own in stored.items()}
    gates = {part: {**node.gates.get(part, {}), **own["gates"]} for part, own in stored.items()}
    return replace(node, flags={**node.flags, **flags}, gates={**node.gates, **gates})


def _with_trial(node: Node, seen: Seen) -> Node:
    """A component in a trial counts as its previous version. Manifests are preferred, because mirror pods lag."""
    found = seen.nodes.get(node.name, {}).get("manifests") or {
        pod["component"]: {"version": image_version(pod["image"]), "previous": pod.get("previous")}
        for pod in seen.cluster["components"]
        if pod["node"] == node.name
    }
    tried = {name: component for name, component in found.items() if component["previous"]}
    return replace(
        node,
        components={
            **node.components,
            **{name: component_version(component["previous"]) for name, component in tried.items()},
        },
        trial={name: component_version(component["version"]) for name, component in tried.items()},
    )


def _external(etcd: Mapping[str, Any]) -> dict[str, str]:
    if not etcd.get("external"):
        return {}
    return {member["name"]: member["version"] for member in etcd["members"] if member["version"]}


def _proxy_gates(name: str, cluster: Mapping[str, Any]) -> dict[str, Any]:
    """kube-proxy reads the same ConfigMap on every node where it runs."""
    return {KUBE_PROXY: cluster["proxy_gates"]} if name in cluster["kube_proxies"] else {}


def _from_node(facts: Mapping[str, Any], proxy_gates: Mapping[str, Any]) -> dict[str, Any]:
    runtime = facts.get("runtime") or {}
    return {
        "runtime": runtime.get("name") or "",
        "runtime_version": runtime.get("version") or "",
        "cgroup": facts.get("cgroup", NO_CGROUPS if facts else 0),
        "cgroup_v1_accepted": facts.get("cgroup_v1_accepted", False),
        "flags": facts.get("flags", {}),
        "gates": {**facts.get("gates", {}), **proxy_gates},
        "local": facts.get("local", []),
    }


def _components(node: Mapping[str, Any], seen: Seen) -> dict[str, str]:
    """The version that a component reports takes precedence over its image tag."""
    name, cluster = node["name"], seen.cluster
    pods = {pod["component"]: pod for pod in cluster["components"] if pod["node"] == name}
    found = {part: image_version(pods[part]["image"]) for part in FROM_IMAGES if part in pods}
    etcd = cluster["etcd"]
    members = {} if etcd.get("external") else {member["name"]: member["version"] for member in etcd["members"]}
    binaries = seen.nodes.get(name, {}).get("binaries", {})
    found[APISERVER] = cluster["api_servers"].get(name) or found.get(APISERVER, "")
    found[ETCD] = members.get(name) or found.get(ETCD, "")
    found[KUBELET] = node["version"]
    found[KUBE_PROXY] = cluster["kube_proxies"].get(name, "")
    found.update({part: binaries.get(part) or "" for part in (KUBEADM, KUBECTL)})
    return found
