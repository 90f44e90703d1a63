# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sets encapsulation, MTU and BGP in Calico's manifest. An unset setting keeps the cluster's value (pure).

https://docs.tigera.io/calico/latest/reference/configure-calico-node
"""

from __future__ import annotations

import copy
import hashlib
import ipaddress
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..._core.errors import KubeopsError, Refusal
from . import calico

Document = dict[str, Any]

API = "crd.projectcalico.org/v1"
CONFIG = "calico-config"
BIRD = "bird"
AUTOMATIC_MTU = "0"
# On the pod template, because a changed ConfigMap restarts no pod.
MTU_ANNOTATION = "kubeops.cluster/mtu"
MANAGED = {"app.kubernetes.io/managed-by": "kubeops"}


@dataclass(frozen=True)
class Settings:
    """The inventory's variables; None if unset."""

    encapsulation: str | None = None
    mtu: int | None = None
    as_number: int | None = None
    bgp_peers: Sequence[Mapping[str, Any]] | None = None


@dataclass(frozen=True)
class Live:
    """Calico in the cluster: its DaemonSet, the data of its ConfigMap, its IP pools, and its controllers."""

    daemon_set: Mapping[str, Any]
    config: Mapping[str, str]
    pools: Sequence[Mapping[str, Any]] = ()
    controllers: Mapping[str, Any] | None = None
    has_api_server: bool = False


def configure(items: Iterable[Mapping[str, Any]], wanted: Settings, live: Live | None) -> list[Document]:
    """Return the manifest with the settings. live: None if Calico is not installed yet."""
    documents = [dict(item) for item in copy.deepcopy(list(items))]
    daemon_set = find_object(documents, "calico", "DaemonSet", calico.NODE)
    config = find_object(documents, "calico", "ConfigMap", CONFIG)["data"]
    _set_encapsulation(daemon_set, config, wanted, live)
    _set_mtu(daemon_set, config, wanted.mtu, live)
    return [*documents, *_bgp_configuration(wanted.as_number), *map(bgp_peer, wanted.bgp_peers or ())]


def _set_encapsulation(daemon_set: Document, config: Document, wanted: Settings, live: Live | None) -> None:
    """The upstream manifest has IP-in-IP. Anything else was the user's choice, which only the variable overrides."""
    own = calico.configured_encapsulation(daemon_set)
    default = calico.configured_encapsulation(live.daemon_set) if live else calico.VXLAN
    chosen = wanted.encapsulation or (default if own == calico.IPIP else "") or own
    if live and wanted.encapsulation:
        _refuse_change(wanted.encapsulation, live)
    container = calico.container(daemon_set)
    if chosen != own:
        ipip, vxlan = calico.MODES[chosen]
        calico.set_env(container, {calico.POOL_IPIP: ipip, calico.POOL_VXLAN: vxlan, "CALICO_IPV6POOL_VXLAN": vxlan})
    # BIRD is never stopped: it may serve IP pools or peers that the inventory does not know.
    bgp = calico.needs_bgp(chosen, wanted.bgp_peers) or bool(live and live.config.get("calico_backend") == BIRD)
    if bgp and config.get("calico_backend") == calico.VXLAN:
        config["calico_backend"] = BIRD
    elif not bgp and own == calico.IPIP:
        config["calico_backend"] = calico.VXLAN
        _remove_bird_probes(container)


def _remove_bird_probes(container: Document) -> None:
    """The flags have two dashes from Calico 3.33."""
    for name in ("livenessProbe", "readinessProbe"):
        probe = container.get(name, {}).get("exec")
        if probe:
            probe["command"] = [word for word in probe["command"] if not word.startswith(("-bird", "--bird"))]


def _refuse_change(wanted: str, live: Live) -> None:
    """The manifest cannot change an existing pool, and changing one interrupts connections on all nodes at once."""
    pools = {
        pool["metadata"]["name"]: calico.encapsulation_of(spec.get("ipipMode", ""), spec.get("vxlanMode", ""))
        for pool in live.pools
        if ":" not in (spec := pool["spec"])["cidr"]
    }
    if pools and wanted not in (calico.configured_encapsulation(live.daemon_set), *pools.values()):
        ipip, vxlan = calico.MODES[wanted]
        raise Refusal(
            f"kubeops_calico_encapsulation is {wanted}, but the cluster's IP pools use another encapsulation",
            seen=", ".join(f"IPPool {name} uses {found}" for name, found in pools.items()),
            fix=f"remove the variable. Or, in a maintenance window, set ipipMode: {ipip} and vxlanMode: {vxlan} with "
            "kubectl edit ippools, then run again",
            rule="network.calico_encapsulation",
        )


def _set_mtu(daemon_set: Document, config: Document, wanted: int | None, live: Live | None) -> None:
    annotation = str(wanted or "")
    if wanted is not None:
        config["veth_mtu"] = str(wanted)
    elif live:
        annotation = (live.daemon_set["spec"]["template"]["metadata"].get("annotations") or {}).get(MTU_ANNOTATION, "")
        if config.get("veth_mtu") == AUTOMATIC_MTU:
            config["veth_mtu"] = live.config.get("veth_mtu", AUTOMATIC_MTU)
    if annotation:
        metadata = daemon_set["spec"]["template"]["metadata"]
        metadata["annotations"] = {**(metadata.get("annotations") or {}), MTU_ANNOTATION: annotation}


def _bgp_configuration(as_number: int | None) -> list[Document]:
    head = {"apiVersion": API, "kind": "BGPConfiguration", "metadata": {"name": "default"}}
    return [{**head, "spec": {"asNumber": as_number}}] if as_number else []


def bgp_peer(peer: Mapping[str, Any]) -> Document:
    """The BGPPeer for an entry of kubeops_calico_bgp_peers. Its name does not depend on the order of the entries."""
    address, selector = ipaddress.ip_address(peer["address"]), peer.get("node_selector") or ""
    suffix = f"-{hashlib.sha256(selector.encode()).hexdigest()[:8]}" if selector else ""
    name = f"kubeops-{address.exploded.replace('.', '-').replace(':', '-')}{suffix}"
    spec = {"peerIP": str(address), "asNumber": int(peer["as_number"])}
    return {
        "apiVersion": API,
        "kind": "BGPPeer",
        "metadata": {"name": name, "labels": MANAGED},
        "spec": {**spec, "nodeSelector": selector} if selector else spec,
    }


def removed_peers(wanted: Settings, live: Iterable[Mapping[str, Any]]) -> list[Document]:
    """The BGPPeers that this collection created and the inventory no longer lists."""
    if wanted.bgp_peers is None:
        return []
    names = {bgp_peer(peer)["metadata"]["name"] for peer in wanted.bgp_peers}
    return [
        {"apiVersion": API, "kind": "BGPPeer", "metadata": {"name": metadata["name"], "labels": MANAGED}}
        for metadata in (peer["metadata"] for peer in live)
        if MANAGED.items() <= (metadata.get("labels") or {}).items() and metadata["name"] not in names
    ]


def find_object(documents: Iterable[Document], plugin: str, kind: str, name: str) -> Document:
    """An object that the manifest of this pod network must have."""
    for document in documents:
        if document.get("kind") == kind and document.get("metadata", {}).get("name") == name:
            return document
    raise KubeopsError(
        f"the pod network manifest has no {kind} {name}, so it cannot be configured as {plugin}",
        fix=f"set cni_manifest to {plugin}'s upstream manifest, or set kubeops_cni=manifest to apply it unchanged",
    )
