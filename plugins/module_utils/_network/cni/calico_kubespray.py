# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fits Calico's manifest to an installation by Kubespray, so that its settings stay in effect (pure).

Kubespray uses client-side apply. kubectl gives those fields to the first server-side apply, which removes what its
manifest lacks (migrateToSSAIfNecessary in kubectl's pkg/cmd/apply/apply.go). So every run copies the settings from the
cluster. See the templates of Kubespray's role network_plugin/calico.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

from ..._core.errors import Refusal
from ..._kube import api_object
from ..._version.version import numbers
from . import calico
from .calico_settings import CONFIG, MTU_ANNOTATION, Document, Live, Settings

CONTROLLERS = "calico-kube-controllers"
# Kubespray sets Disabled, which was Felix's default. From this version the default is Auto, which follows kube-proxy's
# mode (NFTablesMode in Calico's felix/config/config_params.go).
_NFTABLES, _FOLLOWS_PROXY = "FELIX_NFTABLESMODE", (3, 32)
_NETWORK = "cni_network_config"
_MTU = ("CNI_MTU", "FELIX_IPINIPMTU", "FELIX_VXLANMTU", "FELIX_WIREGUARDMTU")


def installed(live: Live) -> bool:
    """Whether Kubespray installed this Calico. That stays true after a take-over."""
    return live.config.get("cluster_type", "").startswith("kubespray")


def is_pending(live: Live, manager: str) -> bool:
    """Whether this field manager has yet to take over one of the workloads."""
    owners = [
        {entry.get("manager") for entry in workload["metadata"].get("managedFields", ())}
        for workload in _workloads(live)
    ]
    return installed(live) and any(manager not in names for names in owners)


def encapsulation(live: Live) -> str:
    """That of the IPv4 pools; empty if they differ. Kubespray creates them itself, so its DaemonSet does not tell."""
    specs = [pool["spec"] for pool in live.pools if ":" not in pool["spec"]["cidr"]]
    found = {calico.encapsulation_of(spec.get("ipipMode", ""), spec.get("vxlanMode", "")) for spec in specs}
    return found.pop() if len(found) == 1 else ""


def obstacles(live: Live) -> list[str]:
    """What the upstream manifest cannot replace."""
    found = {
        "it stores its data in etcd": "etcd_endpoints" in live.config,
        "it uses Typha": live.config.get("typha_service_name", "none") != "none",
        "it does not use Calico's IP address management": "calico-ipam" not in live.config.get(_NETWORK, ""),
        "it has no IPv4 pool, or pools with different encapsulations": not encapsulation(live),
        "its routing is left to another program": live.config.get("calico_backend") == "none",
        "it has its own API server": live.has_api_server,
    }
    return [reason for reason in found if found[reason]]


def node_image(documents: Iterable[Mapping[str, Any]]) -> str:
    """The image of calico-node; empty if there is none."""
    found = (calico.container(document) for document in documents if document.get("kind") == "DaemonSet")
    return next((str(container["image"]) for container in found if container), "")


def version_of(image: str) -> tuple[int, ...]:
    """The numbers of an image's tag."""
    return tuple(numbers(image.partition("@")[0].rpartition("/")[2].partition(":")[2]))


def refuse(reasons: Iterable[str], running: str, wanted: str) -> None:
    """Raise Refusal for these obstacles, and for a downgrade from the running image to the wanted one."""
    newer = [f"it runs {running}, and the manifest has {wanted}"] if version_of(wanted) < version_of(running) else []
    seen = "; ".join([*reasons, *newer])
    if seen:
        what, fix = "Kubespray's Calico cannot be taken over", "set kubeops_cni to none, which leaves it as it is"
        raise Refusal(what, seen, fix, rule="take_over.calico")


def require_nftables(live: Live, felix: Iterable[Mapping[str, Any]]) -> None:
    """Raise Refusal if Kubespray's Calico would keep iptables. felix: its FelixConfigurations."""
    node = calico.container(live.daemon_set)
    default = "Auto" if version_of(node.get("image", "")) >= _FOLLOWS_PROXY else "Disabled"
    stored = (item["spec"].get("nftablesMode") for item in felix if item["metadata"]["name"] == "default")
    given = (variable.get("value") for variable in node.get("env", ()) if variable["name"] == _NFTABLES)
    if installed(live) and next(filter(None, (*given, *stored)), default).lower() == "disabled":
        raise Refusal(
            "kube-proxy cannot change to nftables, because Calico would keep using iptables",
            seen=f"{node.get('image')} runs with the nftables mode Disabled",
            fix="keep kube-proxy's mode for one run of create_cluster with kubeops_cni: calico, which installs a "
            f"Calico that follows kube-proxy. If you have set {_NFTABLES} or Felix's nftablesMode, remove it",
            rule="kube_proxy.calico",
        )


def with_defaults(wanted: Settings, live: Live) -> Settings:
    """Fill in the encapsulation of the pools."""
    return replace(wanted, encapsulation=wanted.encapsulation or encapsulation(live) or None)


def inherit(documents: list[Document], live: Live, mtu: int | None) -> None:
    """Give the configured manifest the cluster's CNI configuration, scheduling, resources and environment.

    mtu: the inventory's, which replaces the fixed values that Kubespray wrote.
    """
    by_name = {(document["kind"], document["metadata"]["name"]): document for document in documents}
    config = by_name["ConfigMap", CONFIG]["data"]
    config.update({**live.config, **config})
    config[_NETWORK] = live.config[_NETWORK]
    if mtu is not None:
        config[_NETWORK] = re.sub(r'("mtu":\s*)\d+', rf"\g<1>{mtu}", config[_NETWORK])
    for kind, theirs in zip(("DaemonSet", "Deployment"), _workloads(live)):
        ours = by_name.get((kind, theirs["metadata"]["name"]))
        if ours:
            _inherit_pod(ours, theirs, mtu)


def _inherit_pod(ours: Document, theirs: Mapping[str, Any], mtu: int | None) -> None:
    new, old = ours["spec"]["template"], theirs["spec"]["template"]
    new["spec"].update({key: old["spec"][key] for key in ("nodeSelector", "tolerations") if key in old["spec"]})
    kept = {key: value for key, value in (old["metadata"].get("annotations") or {}).items() if key != MTU_ANNOTATION}
    if kept:
        new["metadata"]["annotations"] = {**kept, **(new["metadata"].get("annotations") or {})}
    known = {spec["name"]: spec for spec in api_object.containers(theirs)}
    for container in (spec for spec in api_object.containers(ours) if spec["name"] in known):
        same = known[container["name"]]
        container.update({"resources": same["resources"]} if same.get("resources") else {})
        if "env" in same:
            follows = version_of(container.get("image", "")) >= _FOLLOWS_PROXY
            env = [item for item in same["env"] if not (follows and item == {"name": _NFTABLES, "value": "Disabled"})]
            container["env"] = _environment(container.get("env") or (), env, mtu)


def _environment(ours: Iterable[Document], theirs: Iterable[Document], mtu: int | None) -> list[Document]:
    """In their order, because a value may refer to an earlier one. Ours describe the pools, and move no address."""
    found = {variable["name"]: variable for variable in theirs}
    fixed = [name for name in _MTU if mtu is not None and "value" in found.get(name, ())]
    found.update({name: {"name": name, "value": str(mtu)} for name in fixed})
    for variable in ours:
        if "POOL_" in variable["name"] or not (variable["name"] in found or "AUTODETECTION" in variable["name"]):
            found[variable["name"]] = variable
    return list(found.values())


def _workloads(live: Live) -> list[Mapping[str, Any]]:
    return [live.daemon_set, *filter(None, [live.controllers])]
