# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a readable inventory for an existing cluster (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...module_utils._core import mappings
from ...module_utils._core.finding import URL_LOGIN, some
from ...module_utils._kubeadm import by_hand, config
from ...module_utils._network.load_balancer.model import LOOPBACK
from . import live_settings
from .live_settings import EXTRA, FEATURE_GATES, KUBE_PROXY, KUBELET, LiveCluster, Registered
from .model import parse_endpoint
from .schema import BY_NAME, CONTROL_PLANE, WORKERS

Values = Mapping[str, Any]

CONTROL_PLANE_TAINT = {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"}
# Controllers add and remove these taints.
TRANSIENT_TAINTS = re.compile(
    r"^(node|node\.cloudprovider)\.kubernetes\.io/|^node\.(cilium\.io|cluster\.x-k8s\.io)/|^readiness\.k8s\.io/"
    r"|ClusterAutoscaler$|cluster-autoscaler\.kubernetes\.io/|^karpenter\.sh/|kured|^aws-node-termination-handler/"
    r"|impending-node-termination|medik8s\.io/|not-ready$|^kubeops\.io/"
)
# Kubelet flags that all nodes of a cluster need, and that refer to no file.
SHARED_FLAGS = ("cluster-dns", "cluster-domain", "rotate-server-certificates")
# Kubelet flags that kubeadm sets for each node, or that identify the node.
NODE_FLAGS = (
    "bootstrap-kubeconfig", "kubeconfig", "config", "container-runtime-endpoint", "pod-infra-container-image",
    "hostname-override", "node-ip", "provider-id", "node-labels", "register-with-taints", "runtime-cgroups", "v",
)  # fmt: skip
# HTTP headers may contain credentials.
SECRETS = ("staticPodURLHeader",)
BIN_DIR = "/usr/bin"
FLAGS = tuple(variable for _part, variable, _volumes in live_settings.COMPONENTS)


@dataclass(frozen=True)
class Setting:
    """A variable for all hosts. comment: why it is set. offered: the variable is commented out.

    Without a value there is only the comment.
    """

    name: str
    value: Any
    comment: str = ""
    offered: bool = False


@dataclass(frozen=True)
class Adopted:
    """Each host's variables by group, and the settings that all hosts share."""

    groups: Mapping[str, Mapping[str, Values]]
    settings: Sequence[Setting]


def reached(seen: Values, answered: str, hosts: Mapping[str, str]) -> dict[str, str]:
    """Return Ansible's address for each Node, as far as it is known.

    hosts: the hosts of this run with their addresses. answered: the host on which the cluster was read.
    """
    found = {
        node["name"]: address
        for node in seen["nodes"]
        for name, address in hosts.items()
        if name.lower() == node["name"] or address in _addresses(seen, node)
    }
    return {**found, seen["node"]: hosts[answered]}


def adopted(seen: Values, live: LiveCluster, addresses: Mapping[str, str]) -> Adopted:
    """Return the inventory. seen: as adoption_probe returns it. addresses: as reached returns them."""
    live = replace(live, other_balancer=_has_external_balancer(seen, live))
    groups: dict[str, dict[str, Values]] = {}
    for node in sorted(seen["nodes"], key=lambda item: not item["control_plane"]):
        name = node["name"]
        known = {**node, "advertised": seen["live"].get("advertised", {}).get(name, "")}
        groups.setdefault(group(node), {})[name] = host(known, addresses.get(name, ""), live.runtime)
    return Adopted(groups, list(settings(seen, live)))


def group(node: Values) -> str:
    """Return the group of a Node's host."""
    return CONTROL_PLANE if node["control_plane"] else "windows_workers" if node["windows"] else WORKERS


def host(node: Values, address: str, runtime: str) -> dict[str, Any]:
    """Return a host's own variables. address: Ansible's address for it; empty if that is unknown."""
    registered = Registered(node["name"], tuple(node["addresses"]), node.get("advertised", ""))
    address = address or next(iter(registered.node_ips), registered.name)
    own = {"ansible_host": address, **live_settings.of_node([registered], registered.name, address, {})}
    if node["runtime"] not in ("", runtime):
        own["kubeops_container_runtime"] = node["runtime"]
    if node["labels"]:
        own["kubeops_node_labels"] = node["labels"]
    given = taints(node)
    return own if given is None else {**own, "kubeops_node_taints": given}


def taints(node: Values) -> list[dict[str, str]] | None:
    """Return a Node's taints; None if they are kubeadm's defaults."""
    # Only controllers set timeAdded.
    lasting = [
        taint for taint in node["taints"] if not (TRANSIENT_TAINTS.search(taint["key"]) or taint.get("timeAdded"))
    ]
    found = [{name: taint[name] for name in ("key", "value", "effect") if taint.get(name)} for taint in lasting]
    return None if found == ([CONTROL_PLANE_TAINT] if node["control_plane"] else []) else found


def settings(seen: Values, live: LiveCluster) -> Iterator[Setting]:
    """Return the variables that all hosts share, in the order of the documentation."""
    found = {**live_settings.kept(live, {}), "kubeops_version": seen["version"], **_balancer(seen, live)}
    found = mappings.merge({**found, **_binaries(seen)}, _for_new_nodes(seen))
    manual = by_hand.read(seen["live"]["manual"])
    unwritten = _unwritten(found, manual)
    found = with_gates({name: value for name, value in found.items() if name not in unwritten})
    if seen.get("coredns") and "coredns" not in live.addons:
        found["cluster_verify_dns"] = True
    yield from (Setting("", None, comment) for comment in _remarks(seen, live))
    if seen["runtime_managed"]:
        # Without these variables, the next run would overwrite the configuration.
        comment = (
            "This collection wrote the container runtime's configuration. Before you run create_cluster, add the "
            "variables it came from: registry mirrors, credentials and proxies, and container_runtime_config_overrides."
        )
        yield Setting("", None, comment)
    comments = {**_comments(seen, live), **_about_nodes(seen)}
    order = list(BY_NAME)
    for name in sorted(found, key=lambda variable: order.index(variable) if variable in order else len(order)):
        if holds_secret(found[name]):
            comment = f"{name} may contain credentials, so it is not written here. The cluster keeps its value."
            yield Setting(name, None, comment)
        else:
            yield Setting(name, found[name], comments.get(name, ""))
    for name, lost in sorted(unwritten.items()):
        yield Setting(name, None, f"{name} is not written, because it would undo {lost}. The cluster keeps its value.")
    if lines := by_hand.lines(manual):
        comment = f"Manual changes to static pod manifests: {'; '.join(lines)}. "
        if by_hand.not_keepable(manual):
            comment += "Those that are not flags or hostPath volumes need a kubeadm patch in kubeops_patches. "
        comment += "Uncomment this to keep them:"
        yield Setting(live_settings.MANUAL, "keep", comment, offered=True)


def _unwritten(found: Values, manual: by_hand.Manual) -> dict[str, str]:
    """The variables that must stay unset, with what each would undo, even with keep or in a later run without it."""
    edited = {
        name for own in manual.values() for setting in own.items() for name in live_settings.variables_of(*setting)
    }
    unwritten = dict.fromkeys(edited & found.keys(), "the manual changes below")
    sections = (found.get(EXTRA) or {}).get("ClusterConfiguration", {})
    for part, flags, _volumes in live_settings.COMPONENTS:
        # A component's section counts as setting its flags.
        if part in sections and (flags in edited or holds_secret(found.get(flags))):
            unwritten[EXTRA] = f"the flags of {part}"
    return unwritten


def with_gates(found: Values) -> dict[str, Any]:
    """Move the feature gates to kubeops_feature_gates if all components have the same ones."""
    flags = [(found.get(name) or {}).get("feature-gates") for name in FLAGS]
    configs = [(found.get(name) or {}).get("featureGates") for name in (KUBELET, KUBE_PROXY)]
    gates = configs[0] or {}
    text = ",".join(f"{name}={str(gates[name]).lower()}" for name in sorted(gates))
    if not gates or {*flags} != {text} or configs[1] != gates:
        return dict(found)
    shorter = {
        name: {key: inner for key, inner in value.items() if key not in ("feature-gates", "featureGates")}
        if name in (*FLAGS, KUBELET, KUBE_PROXY)
        else value
        for name, value in found.items()
    }
    return {FEATURE_GATES: gates, **{name: value for name, value in shorter.items() if value != {}}}


def holds_secret(value: Any) -> bool:
    """Whether the value may contain a password at any depth."""
    if isinstance(value, Mapping):
        return any(key in SECRETS or holds_secret(inner) for key, inner in value.items())
    if isinstance(value, (list, tuple)):
        return any(map(holds_secret, value))
    return bool(URL_LOGIN.search(str(value)))


def _endpoint(live: LiveCluster) -> str:
    found = parse_endpoint(live_settings.endpoint(live))
    return found[0] if found else ""


def _addresses(seen: Values, node: Values) -> list[str]:
    advertised = seen["live"].get("advertised", {}).get(node["name"])
    return [*node["addresses"], *([advertised] if advertised else [])]


def _is_node(seen: Values, address: str) -> bool:
    return any(address in (node["name"], *_addresses(seen, node)) for node in seen["nodes"])


def _control_planes(seen: Values) -> int:
    return sum(node["control_plane"] for node in seen["nodes"])


def _has_external_balancer(seen: Values, live: LiveCluster) -> bool:
    """Whether clients reach the API servers through a load balancer that this collection does not manage."""
    own = [
        address
        for node in seen["nodes"]
        if node["control_plane"]
        for address in (node["name"], *_addresses(seen, node))
    ]
    elsewhere = _endpoint(live) not in ("", *own)
    return not seen["live"]["balanced"] and bool(_control_planes(seen) > 1 or elsewhere or seen["balancers"])


def _balancer(seen: Values, live: LiveCluster) -> dict[str, Any]:
    """The settings of the collection's load balancer, or the reason to allow an endpoint on a single node."""
    endpoint = _endpoint(live)
    if (seen["live"]["balanced"] and endpoint == LOOPBACK) or _has_kubespray_proxy(seen, live):
        return {"kubeops_load_balancer": "local"}
    if seen["live"]["balanced"] and not _is_node(seen, endpoint):
        return {"kubeops_vip": endpoint}
    if _control_planes(seen) > 1 and _is_node(seen, endpoint):
        # Every run prints this reason.
        reason = f"new kubelets depend on the single node {endpoint}. Fix: run move_endpoint, then remove this entry"
        return {"preflight_ignore": {"endpoint.on_node": reason}}
    return {}


def _has_kubespray_proxy(seen: Values, live: LiveCluster) -> bool:
    """Whether workers need a proxy on their loopback address, at which Kubespray points kube-proxy."""
    has_workers = _control_planes(seen) < len(seen["nodes"])
    proxied = not has_workers or not {"nginx-proxy", "haproxy"}.isdisjoint(seen["balancers"])
    endpoint = parse_endpoint(live_settings.endpoint(live))
    on_node = endpoint is not None and _is_node(seen, endpoint[0]) and endpoint[1] == live.api_port
    names = (live.cluster.get("apiServer") or {}).get("certSANs") or ()
    return bool(seen.get("kubespray")) and proxied and on_node and LOOPBACK in names


def _kubelet_flags(seen: Values) -> dict[str, str]:
    parts = (flag.lstrip("-").partition("=") for flag in seen.get("kubelet_flags", ()))
    return {name: value if equals else "true" for name, equals, value in parts}


def _for_new_nodes(seen: Values) -> dict[str, Any]:
    """The cluster does not store kubelet flags, so kubeadm join must be given those that every node needs."""
    flags = {name: value for name, value in _kubelet_flags(seen).items() if name in SHARED_FLAGS and value}
    join = {"nodeRegistration": {"kubeletExtraArgs": config.arguments(flags)}}
    cloud = {"kubeops_cloud_provider": "external"} if _kubelet_flags(seen).get("cloud-provider") == "external" else {}
    return {**cloud, EXTRA: {"JoinConfiguration": join}} if flags else cloud


def _remarks(seen: Values, live: LiveCluster) -> Iterator[str]:
    """What the user has to decide, because no variable can keep it."""
    others = [
        f"--{name}" for name in _kubelet_flags(seen) if name not in ("cloud-provider", *SHARED_FLAGS, *NODE_FLAGS)
    ]
    if others:
        yield (
            f"The kubelet on {seen['node']} also has the flags {', '.join(others)}. If new nodes need them, add them "
            f"to {EXTRA} as JoinConfiguration.nodeRegistration.kubeletExtraArgs."
        )
    if seen.get("kubespray"):
        yield (
            "Kubespray's kubelets read /etc/kubernetes/kubelet-config.yaml, which the cluster does not store. Copy the "
            f"settings that new nodes need, such as maxPods and systemReserved, to {KUBELET}. The playbook "
            "take_over_cluster does that."
        )
    if seen.get("renewal_timer"):
        yield (
            f"{seen['renewal_timer']} restarts the control plane without checking etcd's quorum. Disable it on all "
            "control plane nodes after create_cluster, which installs a renewal timer."
        )
    yield from (f"Not written: {paths}, because {reason}." for paths, reason in live_settings.left_out(live))
    if config.ADMISSION in live_settings.as_stored(live):
        yield (
            f"The API servers run without {config.NODE_RESTRICTION}, so a kubelet can modify other nodes. It is added "
            f"when you change {config.ADMISSION}."
        )


def _binaries(seen: Values) -> dict[str, Any]:
    """Binaries that were not installed from packages are kept, and are upgraded in place."""
    if seen["packaged"]:
        return {}
    places = ("kubernetes_packages_bin_dir", "upgrade_cluster_bin_dir") if seen["bin_dir"] != BIN_DIR else ()
    return {"kubeops_package_source": "preinstalled", **dict.fromkeys(places, seen["bin_dir"])}


def _comments(seen: Values, live: LiveCluster) -> dict[str, str]:
    network = seen["network"] or "The existing pod network"
    balancers = " and ".join(seen["balancers"]) or "The existing load balancer"
    kubespray = _has_kubespray_proxy(seen, live)
    balancer = f"{balancers} stays in front of the API servers."
    if kubespray:
        balancer = "Until take_over_cluster has run, Kubespray's proxy stays, and new workers get haproxy on its port."
    return {
        "kubeops_package_source": "The Kubernetes binaries were not installed from packages. Set repository or bundle "
        "before you upgrade or add nodes.",
        "kubeops_cni": f"{network} stays." if live.network == "none" else "",
        "kubeops_load_balancer": balancer if live.other_balancer or kubespray else "",
        "kubeops_external_etcd": "This etcd is externally managed: the collection does not upgrade it or renew its "
        "certificates. The files are on the control plane nodes.",
        "cluster_verify_dns": "kubeadm does not manage this CoreDNS, but new nodes must reach it.",
        "control_plane_api_server_extra_volumes": "A new control plane node gets only the files that are in use.",
    }


def _about_nodes(seen: Values) -> dict[str, str]:
    """Kubelets with another version indicate an unfinished upgrade."""
    others = [node["name"] for node in seen["nodes"] if node["version"] not in ("", seen["version"])]
    if not others:
        return {}
    return {"kubeops_version": f"Run upgrade_cluster first: {some(others)} had a different version."}
