# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adapts the upstream manifest of a pod network to the cluster's pod subnet and node addresses. Pure."""

from __future__ import annotations

import copy
import ipaddress
import json
import re
from collections.abc import Iterable
from typing import Any, Callable

from ....module_utils._core.errors import KubeopsError
from ....module_utils._network.cni import calico
from ....module_utils._network.cni.calico_settings import find_object
from ....module_utils._network.cni.vxlan import BACKEND

Document = dict[str, Any]
# Flags with which flanneld chooses its interface. It also reads them from the environment, as FLANNELD_IFACE and so on.
_FLANNEL_INTERFACE = re.compile(r"^(--?|FLANNELD_)(iface|public.ip)", re.IGNORECASE)
_NODE_IP = "KUBEOPS_NODE_IP"


def adapt(
    documents: Iterable[Document], plugin: str, pod_subnet: str, *, windows: bool = False, node_ip: bool = True
) -> list[Document]:
    """The documents with the pod subnet set where this plugin reads it.

    windows: use VXLAN settings that Windows nodes support; only for flannel.
    node_ip: use the node's InternalIP for traffic between nodes, unless the manifest chooses an interface itself.

    Manifests of other plugins are returned unchanged. Raises KubeopsError if an expected object is missing: a cluster
    with two different pod subnets looks healthy until pods send traffic.
    """
    adapted = copy.deepcopy(list(documents))
    subnets = [subnet.strip() for subnet in pod_subnet.split(",")]
    if plugin in _SET_SUBNETS:
        _SET_SUBNETS[plugin](adapted, subnets)
    if node_ip and plugin == "flannel":
        _flannel_node_ip(adapted, subnets)
    if node_ip and plugin == "calico":
        _calico_node_ip(adapted)
    if windows:
        _share_vxlan(adapted)
    return adapted


def _flannel(documents: list[Document], subnets: list[str]) -> None:
    """https://github.com/flannel-io/flannel/blob/master/Documentation/configuration.md"""
    config = find_object(documents, "flannel", "ConfigMap", "kube-flannel-cfg")
    network = json.loads(config["data"]["net-conf.json"])
    for subnet in subnets:
        if _is_ipv6(subnet):
            network.update(EnableIPv6=True, IPv6Network=subnet)
        else:
            network["Network"] = subnet
    if all(_is_ipv6(subnet) for subnet in subnets):
        network.pop("Network", None)
        network["EnableIPv4"] = False
    config["data"]["net-conf.json"] = json.dumps(network, indent=2) + "\n"


def _flannel_node_ip(documents: list[Document], subnets: list[str]) -> None:
    """By default flanneld takes the default route's interface, and prefers a permanent address there to one from DHCP.

    That may be a public address, or the virtual address. See LookupExtIface in pkg/ipmatch/match.go: in a dual-stack
    cluster, an IPv6 address in --iface works only together with --public-ipv6.
    """
    flags = ["iface", "public-ipv6"] if len(subnets) > 1 and _is_ipv6(subnets[0]) else ["iface"]
    for container in _containers(documents, "kube-flannel"):
        env, args = container.get("env") or [], container.get("args") or []
        settings = [*(container.get("command") or ()), *args, *(entry["name"] for entry in env)]
        if not any(map(_FLANNEL_INTERFACE.match, settings)):
            container["args"] = [*args, *(f"--{flag}=$({_NODE_IP})" for flag in flags)]
            container["env"] = [*env, {"name": _NODE_IP, "valueFrom": {"fieldRef": {"fieldPath": "status.hostIP"}}}]


def _share_vxlan(documents: list[Document]) -> None:
    """On a live cluster, two nodes cannot exchange pod traffic until flannel has restarted on both.

    So all flannel pods restart at once. Meanwhile the kernel keeps the old network, and pods can start.
    """
    config = find_object(documents, "flannel", "ConfigMap", "kube-flannel-cfg")
    network = json.loads(config["data"]["net-conf.json"])
    config["data"]["net-conf.json"] = json.dumps({**network, "Backend": BACKEND}, indent=2) + "\n"
    spec = find_object(documents, "flannel", "DaemonSet", "kube-flannel-ds")["spec"]
    spec["updateStrategy"] = {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": "100%"}}
    annotations = spec["template"]["metadata"].setdefault("annotations", {})
    annotations["kubeops.cluster/vxlan"] = f"{BACKEND['VNI']}:{BACKEND['Port']}"


def _calico(documents: list[Document], subnets: list[str]) -> None:
    """https://docs.tigera.io/calico/latest/reference/configure-calico-node"""
    by_family = {_is_ipv6(subnet): subnet for subnet in subnets}
    if False not in by_family:
        raise KubeopsError(
            "kubeops_cni=calico needs an IPv4 or dual-stack pod subnet",
            seen=f"kubeops_pod_subnet={','.join(subnets)}",
            fix="set kubeops_cni=manifest, and set cni_manifest to a Calico manifest that is configured for IPv6",
        )
    for container in _containers([find_object(documents, "calico", "DaemonSet", calico.NODE)], calico.NODE):
        kept = [entry for entry in container["env"] if entry["name"] != "CALICO_IPV4POOL_CIDR"]
        container["env"] = [*kept, {"name": "CALICO_IPV4POOL_CIDR", "value": by_family[False]}]
        if True in by_family:
            _calico_ipv6(documents, container, by_family[True])


def _calico_ipv6(documents: list[Document], container: Document, subnet: str) -> None:
    """https://docs.tigera.io/calico/latest/networking/ipam/ipv6. Only private addresses are masqueraded."""
    nat = json.dumps(ipaddress.ip_network(subnet, strict=False).is_private)
    pool = {"CALICO_IPV6POOL_CIDR": subnet, "CALICO_IPV6POOL_NAT_OUTGOING": nat}
    calico.set_env(container, {"IP6": "autodetect", "FELIX_IPV6SUPPORT": "true", **pool})
    data = find_object(documents, "calico", "ConfigMap", "calico-config")["data"]
    # The configuration has placeholders, so it is not JSON.
    if "assign_ipv6" not in data["cni_network_config"]:
        both = r'\g<0>, "assign_ipv4": "true", "assign_ipv6": "true"'
        data["cni_network_config"] = re.sub(r'"type":\s*"calico-ipam"', both, data["cni_network_config"])


def _calico_node_ip(documents: list[Document]) -> None:
    for container in _containers(documents, calico.NODE):
        names = {entry["name"] for entry in container["env"]}
        methods = [calico.AUTODETECTION, *(["IP6_AUTODETECTION_METHOD"] if "CALICO_IPV6POOL_CIDR" in names else [])]
        calico.set_env(container, {name: calico.INTERNAL_IP for name in methods if name not in names})


_SET_SUBNETS: dict[str, Callable[[list[Document], list[str]], None]] = {"flannel": _flannel, "calico": _calico}


def _containers(documents: Iterable[Document], name: str) -> list[Document]:
    """The containers of this name in all DaemonSets."""
    pods = (
        document["spec"]["template"].get("spec", {}) for document in documents if document.get("kind") == "DaemonSet"
    )
    return [container for pod in pods for container in pod.get("containers", ()) if container.get("name") == name]


def _is_ipv6(subnet: str) -> bool:
    return ipaddress.ip_network(subnet, strict=False).version == 6
