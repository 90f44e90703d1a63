# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the settings of calico-node from its DaemonSet (pure).

See node/pkg/lifecycle/startup in projectcalico/calico. The default autodetection method, first-found, takes any
interface. The variables of IP pools take effect only when the first node creates the pools.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

NODE = "calico-node"
AUTODETECTION = "IP_AUTODETECTION_METHOD"
INTERNAL_IP = "kubernetes-internal-ip"
VXLAN, IPIP = "vxlan", "ipip"
NEVER, ALWAYS, CROSS_SUBNET = "Never", "Always", "CrossSubnet"
# The ipipMode and vxlanMode of the IP pools. Calico has no IP-in-IP for IPv6, which it then routes unencapsulated.
MODES = {
    VXLAN: (NEVER, ALWAYS),
    "vxlan-cross-subnet": (NEVER, CROSS_SUBNET),
    IPIP: (ALWAYS, NEVER),
    "ipip-cross-subnet": (CROSS_SUBNET, NEVER),
    "none": (NEVER, NEVER),
}
POOL_IPIP, POOL_VXLAN = "CALICO_IPV4POOL_IPIP", "CALICO_IPV4POOL_VXLAN"
POOL_SUBNETS = ("CALICO_IPV4POOL_CIDR", "CALICO_IPV6POOL_CIDR")


def tunnel(encapsulation: str) -> str:
    """The tunnel protocol, which is also the name of its kernel module; empty without one. The default is VXLAN."""
    return next((name for name in (VXLAN, IPIP) if (encapsulation or VXLAN).startswith(name)), "")


def needs_bgp(encapsulation: str, peers: object) -> bool:
    """With VXLAN, Felix sets the routes between nodes itself."""
    return bool(peers) or tunnel(encapsulation) != VXLAN


def encapsulation_of(ipip: str, vxlan: str) -> str:
    """The name for the modes of an IP pool, in any spelling that createIPPool accepts; empty for invalid modes."""
    spellings = {"always": ALWAYS, "crosssubnet": CROSS_SUBNET, "cross-subnet": CROSS_SUBNET}
    modes = tuple(spellings.get(mode.lower(), NEVER) for mode in (ipip, vxlan))
    return next((name for name, known in MODES.items() if known == modes), "")


def container(daemon_set: Mapping[str, Any]) -> dict[str, Any]:
    """The container calico-node; empty if the DaemonSet has none."""
    containers = daemon_set["spec"]["template"]["spec"]["containers"]
    return next((candidate for candidate in containers if candidate["name"] == NODE), {})


def configured_encapsulation(daemon_set: Mapping[str, Any]) -> str:
    """The encapsulation with which this DaemonSet creates IP pools."""
    env = {entry["name"]: str(entry.get("value", "")) for entry in container(daemon_set).get("env") or ()}
    return encapsulation_of(env.get(POOL_IPIP, ""), env.get(POOL_VXLAN, ""))


def live_encapsulation(daemon_sets: Iterable[Mapping[str, Any]]) -> str:
    """The same for a cluster; empty if it does not run Calico."""
    return next((configured_encapsulation(item) for item in daemon_sets if item["metadata"]["name"] == NODE), "")


def awaits_subnets(daemon_set: Mapping[str, Any], pod: Mapping[str, Any], subnets: Iterable[str]) -> bool:
    """Whether the DaemonSet names these subnets for its IP pools, and its pod does not."""

    def named(spec: Mapping[str, Any]) -> set[str]:
        env = (entry for pod_container in spec["containers"] for entry in pod_container.get("env") or ())
        return {entry.get("value", "") for entry in env if entry["name"] in POOL_SUBNETS}

    return named(pod["spec"]) != named(daemon_set["spec"]["template"]["spec"]) == set(subnets)


def set_env(found: dict[str, Any], values: Mapping[str, str]) -> None:
    """Set variables of a container. Existing ones keep their position, because a new order restarts the pods."""
    new = {name: {"name": name, "value": value} for name, value in values.items()}
    found["env"] = [new.pop(entry["name"], entry) for entry in found.get("env") or ()] + list(new.values())


def has_own_autodetection(daemon_sets: Iterable[Mapping[str, Any]], manager: str) -> bool:
    """Whether another field manager has set the method, as `kubectl set env` from Calico's manual does."""
    return any(
        entry.get("manager") != manager and AUTODETECTION in str(entry.get("fieldsV1"))
        for item in daemon_sets
        if item["metadata"]["name"] == NODE
        for entry in item["metadata"].get("managedFields", ())
    )
