# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Derives the variables that the inventory does not set from a running cluster's settings (pure).

The reverse of config.py: from the kubeadm configuration that the cluster stores to inventory variables.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from ipaddress import ip_network
from typing import Any

from ...module_utils._core import paths
from ...module_utils._core.forms import is_dns_name
from ...module_utils._core.ip import as_address
from ...module_utils._core.mappings import merge
from ...module_utils._host.hardening import profiles
from ...module_utils._kube.static_pod import KUBERNETES, RETRY_AFTER, WATCH_GRACE
from ...module_utils._kubeadm import graceful_shutdown, pod_limits
from ...module_utils._kubeadm.by_hand import Settings
from ...module_utils._kubeadm.config import ADDONS, ADMISSION, API_SERVER_VOLUME, NODE_RESTRICTION, Document
from ...module_utils._kubeadm.config import arguments as as_arguments
from ...module_utils._network.dns.cache import nameservers
from . import stored_fields, suggestions
from .schema import BY_NAME, EXTRA_SERVICE_SUBNETS

Given = Mapping[str, Any]

FEATURE_GATES = "kubeops_feature_gates"
AUDIT = "kubeops_audit_policy"
# Owner of the flags that the role control_plane reads from the API servers itself.
ROLE = "control_plane"
# Flags that are set by a dedicated variable instead of the component's extra_args.
FLAG_OWNERS = {
    "audit-policy-file": AUDIT,
    "audit-log-path": AUDIT,
    "audit-log-maxage": AUDIT,
    "audit-log-maxbackup": AUDIT,
    "audit-log-maxsize": AUDIT,
    "admission-control-config-file": "kubeops_pod_security",
    "encryption-provider-config": "kubeops_encryption_at_rest",
    "cluster-signing-duration": "kubeops_cluster_signing_duration",
    "feature-gates": FEATURE_GATES,
    RETRY_AFTER: ROLE,
    WATCH_GRACE: ROLE,
}
# Each component with its variables for flags and for volumes.
COMPONENTS = (
    ("apiServer", "kubeops_api_server_extra_args", "control_plane_api_server_extra_volumes"),
    ("controllerManager", "kubeops_controller_manager_extra_args", "control_plane_controller_manager_extra_volumes"),
    ("scheduler", "kubeops_scheduler_extra_args", "control_plane_scheduler_extra_volumes"),
)
ETCD_FLAGS = "kubeops_etcd_extra_args"
BY_POD = dict(zip(KUBERNETES, COMPONENTS))
# Keys of kubeops_external_etcd, and what kubeadm calls them.
ETCD_FILES = {"ca_file": "caFile", "cert_file": "certFile", "key_file": "keyFile"}
EXTRA = "kubeops_kubeadm_extra"
MANUAL = "kubeops_manual_settings"
KUBELET = "kubeops_kubelet_config"
KUBE_PROXY = "kubeops_kube_proxy_config"
# Fields that are specific to a node, or derived from other variables.
_KUBELET_OWN = ("containerRuntimeEndpoint", "cgroupDriver", "failSwapOn", "serverTLSBootstrap")
# kubeadm sets these if they are empty, to other values than the kubelet's defaults.
_KUBELET_FILLED = ("cgroupDriver", "clusterDNS", "clusterDomain", "rotateCertificates", "staticPodPath")
_OUR_VOLUMES = (API_SERVER_VOLUME, "audit-log")


@dataclass(frozen=True)
class LiveCluster:
    """The cluster's settings, as read on a control plane node.

    Attributes:
        cluster, kubelet, kube_proxy: documents as stored in the cluster.
        defaults: by kind, the documents that kubeadm generates by default.
        addons: the kubeadm add-ons that are installed.
        api_port: of the API servers.
        runtime: name of the container runtime.
        network: the pod network as a value of kubeops_cni; none if it is unmanaged, empty if there is none yet.
        vxlan: the value of kubeops_flannel_vxlan that leaves the pod network unchanged; empty if none is needed.
        other_balancer: the API servers are behind an externally managed load balancer.
        etcd_hosts: the inventory has hosts for etcd.
        hardening: name of the hardening profile, whose settings are not attributed to other variables.
        service_subnets: those of additional ServiceCIDR objects.
    """

    cluster: Document
    kubelet: Document = field(default_factory=dict)
    kube_proxy: Document = field(default_factory=dict)
    defaults: Mapping[str, Document] = field(default_factory=dict)
    addons: tuple[str, ...] = ADDONS
    api_port: int = 6443
    runtime: str = "containerd"
    network: str = ""
    vxlan: str = ""
    calico_encapsulation: str = ""
    other_balancer: bool = False
    etcd_hosts: bool = False
    hardening: str = ""
    service_subnets: tuple[str, ...] = ()


def kept(live: LiveCluster, given: Given) -> dict[str, Any]:
    """Return values for the variables that a host does not set, so that those settings stay unchanged.

    given: the host's variables. A mapping replaces the cluster's settings. It is returned with the entries added that
    belong to other, unset variables.
    """
    live, given = _without_hardening(live), _with_sections(given)
    found = {**_scalars(live), **_flags(live, given), **_volumes(live, given), **_overlays(live, given)}
    return {
        name: value
        for name, value in found.items()
        if value != (given[name] if name in given else _default(name)) and (name not in given or is_shared(name))
    }


def _without_hardening(live: LiveCluster) -> LiveCluster:
    """Remove the profile's settings. The roles add them again, unless the inventory selects a weaker profile."""
    cluster, signed = dict(live.cluster), bool(live.kubelet.get("serverTLSBootstrap"))
    profile = profiles.beside(
        profiles.named(live.hardening),
        arguments(cluster.get("apiServer")),
        verified=signed,
        certificates_dir=cluster.get("certificatesDir"),
    )
    parts = {
        "apiServer": profile.api_server,
        "controllerManager": profile.controller_manager,
        "scheduler": profile.scheduler,
    }
    for part, own in parts.items():
        if own and cluster.get(part):
            flags = profiles.without_plugins(profiles.without(arguments(cluster[part]), own), profile.plugins)
            cluster[part] = {**cluster[part], "extraArgs": flags}
    return replace(live, cluster=cluster, kubelet=profiles.without(live.kubelet, profile.kubelet))


@dataclass(frozen=True)
class Registered:
    """A registered Node: its name and its internal IP addresses. advertised: the address of its API server."""

    name: str
    addresses: tuple[str, ...] = ()
    advertised: str = ""

    @property
    def node_ips(self) -> list[str]:
        """One address of each IP family. Cloud providers list all interfaces, and kubeadm uses the advertised one."""
        by_family: dict[bool, str] = {}
        for address in filter(None, (self.advertised, *self.addresses)):
            by_family.setdefault(":" in address, address)
        return list(by_family.values())


def of_node(nodes: Iterable[Registered], host: str, address: str, given: Given) -> dict[str, Any]:
    """Return the name and address of the host's Node, if they are not set and differ from the defaults.

    address: where Ansible reaches the host, which may be in another network.
    """
    known = list(nodes)
    by_name = [node for node in known if node.name == host.lower()]
    by_address = [node for node in known if address in (node.advertised, *node.addresses)]
    found = next(iter([*by_name, *by_address]), Registered(host.lower()))
    own = {"kubeops_node_name": found.name, "kubeops_node_ip": ",".join(found.node_ips)}
    defaults = {"kubeops_node_name": host.lower(), "kubeops_node_ip": address}
    return {name: value for name, value in own.items() if value not in ("", defaults[name]) and name not in given}


def with_manual(live: LiveCluster, manual: Mapping[str, Settings]) -> LiveCluster:
    """Return the cluster with the manual changes to each component's manifest added to its configuration."""
    cluster = dict(live.cluster)
    for component, (part, _flags_variable, _volumes_variable) in BY_POD.items():
        if component in manual:
            cluster[part] = _joined(cluster.get(part), manual[component])
    if "etcd" in manual:
        etcd = cluster.get("etcd") or {}
        cluster["etcd"] = {**etcd, "local": _joined(etcd.get("local"), Settings(manual["etcd"].flags))}
    return replace(live, cluster=cluster)


def variables_of(component: str, manual: Settings) -> list[str]:
    """The variables that would have these manual changes."""
    _part, flags, volumes = BY_POD.get(component, ("", ETCD_FLAGS, ""))
    return [name for name, changes in ((flags, manual.flags), (volumes, manual.volumes)) if name and changes]


def overridden(manual: Mapping[str, Settings], given: Given) -> Iterator[str]:
    """Name the manual changes that keep does not keep, because a variable takes precedence."""
    for component, own in manual.items():
        _part, flags, volumes = BY_POD.get(component, ("", ETCD_FLAGS, ""))
        wanted = given.get(flags) or {}
        for name, values in own.flags.items():
            flag, owner = f"{component} runs with --{name}={','.join(values)}", FLAG_OWNERS.get(name)
            if name in wanted and [argument["value"] for argument in as_arguments({name: wanted[name]})] != list(
                values
            ):
                yield f"{flag}, but the value in {flags} replaces it"
            elif name not in wanted and owner in given:
                yield f"{flag}, but {owner} decides that flag"
        if own.volumes and volumes in given:
            yield f"{component} has the manual volumes {', '.join(own.volumes)}, which stay only if {volumes} has them"


def _joined(part: Mapping[str, Any] | None, manual: Settings) -> Document:
    flags = {name: values[0] if len(values) == 1 else list(values) for name, values in manual.flags.items()}
    volumes = [*((part or {}).get("extraVolumes") or []), *manual.volumes.values()]
    extra = {"extraVolumes": volumes} if volumes else {}
    return {**(part or {}), "extraArgs": {**arguments(part), **flags}, **extra}


def taken_away(live: LiveCluster, given: Given) -> dict[str, list[str]]:
    """Return, by variable, the settings that the cluster has and that the given mapping would remove."""
    alone = kept(live, {name: value for name, value in given.items() if not is_shared(name)})
    now = {**given, **kept(live, given)}
    lost = {name: sorted(set(alone.get(name, {})) - set(now[name] or {})) for name in given if is_shared(name)}
    return {name: names for name, names in lost.items() if names}


def wanted_name(given: Given) -> str:
    """Return the cluster name that a host's variables set, in their order of precedence; empty if they set none."""
    extra = given.get(EXTRA)
    overlay = extra.get("ClusterConfiguration") if isinstance(extra, Mapping) else None
    own = overlay.get("clusterName") if isinstance(overlay, Mapping) else None
    return str(own or given.get("kubeops_cluster_name") or "")


def differences(document: Mapping[str, Any], default: Mapping[str, Any]) -> Document:
    """Return the fields of a document that differ from its defaults."""
    found: Document = {}
    for key, value in document.items():
        other = default.get(key)
        if isinstance(value, Mapping) and isinstance(other, Mapping):
            inner = differences(value, other)
            found.update({key: inner} if inner else {})
        elif value != other and not (other is None and value in ({}, [], "", None)):
            found[key] = value
    return found


def is_mapping(name: str) -> bool:
    """Whether a variable's content matters, and not only whether it is set."""
    return is_shared(name) or name == EXTRA


def _with_sections(given: Given) -> dict[str, Any]:
    """A section in kubeops_kubeadm_extra counts as set, so that a flag deleted from it is removed."""
    documents = given.get(EXTRA) or {}
    parts = {part: variable for part, variable, _volumes in COMPONENTS}
    kinds = {"KubeletConfiguration": KUBELET, "KubeProxyConfiguration": KUBE_PROXY}
    sections = [*documents, *(documents.get("ClusterConfiguration") or {})]
    return {ROLE: True, **{variable: {} for name, variable in {**parts, **kinds}.items() if name in sections}, **given}


def _default(name: str) -> Any:
    return BY_NAME[name].default if name in BY_NAME else []


def is_shared(name: str) -> bool:
    """Whether a variable is a mapping to which other variables add."""
    return name in (ETCD_FLAGS, KUBELET, KUBE_PROXY, *(flags for _part, flags, _volumes in COMPONENTS))


def _scalars(live: LiveCluster) -> dict[str, Any]:
    networking = live.cluster.get("networking") or {}
    found = {
        "kubeops_cluster_name": live.cluster.get("clusterName"),
        "kubeops_endpoint": endpoint(live),
        "kubeops_image_repository": live.cluster.get("imageRepository"),
        "kubeops_pod_subnet": canonical(networking.get("podSubnet")),
        "kubeops_service_subnet": canonical(networking.get("serviceSubnet")),
        EXTRA_SERVICE_SUBNETS: list(live.service_subnets),
        "kubeops_dns_domain": networking.get("dnsDomain"),
        "kubeops_api_server_extra_sans": (live.cluster.get("apiServer") or {}).get("certSANs"),
        "kubeops_dns_cache": _has_dns_cache(live),
        "kubeops_api_port": live.api_port,
        "kubeops_cgroup_driver": live.kubelet.get("cgroupDriver"),
        "kubeops_swap": "tolerate" if live.kubelet.get("failSwapOn") is False else "off",
        "kubeops_container_runtime": live.runtime,
        "kubeops_addons": list(live.addons),
        "kubeops_cni": live.network,
        "kubeops_flannel_vxlan": live.vxlan,
        "kubeops_calico_encapsulation": live.calico_encapsulation,
        "kubeops_load_balancer": "external" if live.other_balancer else None,
        "kubeops_external_etcd": None if live.etcd_hosts else _unmanaged_etcd(live),
    }
    found = {name: value for name, value in found.items() if value not in (None, "")}
    # Some pod networks have their own IP address management.
    return {"kubeops_pod_subnet": "", **found} if live.cluster and live.network == "none" else found


def endpoint(live: LiveCluster) -> str:
    """The control plane endpoint. One that was edited into the cluster may lack the port, which is the API server's."""
    given = str(live.cluster.get("controlPlaneEndpoint") or "")
    return suggestions.endpoint(given, live.api_port) if as_address(given) or is_dns_name(given) else given


def canonical(subnets: Any) -> str:
    """Comma-separated CIDRs without host bits. kubeadm stores them as they were typed, and ignores those bits."""
    try:
        return ",".join(str(ip_network(part.strip(), strict=False)) for part in str(subnets or "").split(",") if part)
    except ValueError:
        return str(subnets)


def as_stored(live: LiveCluster) -> dict[str, Any]:
    """The settings that the inventory does not decide: the cluster's spelling, and the defaults of its creation."""
    networking = live.cluster.get("networking") or {}
    subnets = {"pod_subnet": networking.get("podSubnet"), "service_subnet": networking.get("serviceSubnet")}
    flags = arguments(live.cluster.get("apiServer"))
    plugins, disabled = flags.get(ADMISSION), flags.get(profiles.DISABLED)
    defaults = {
        "graceful_shutdown": graceful_shutdown.in_document(live.kubelet),
        "pod_limits": pod_limits.in_document(live.kubelet),
        "serving_certificates": bool(live.kubelet.get("serverTLSBootstrap")),
        "verifies_kubelets": bool(flags.get(profiles.KUBELET_CA)),
        "encryption": _encrypts(live) == paths.ENCRYPTION,
    }
    return {
        **{name: text for name, text in subnets.items() if text and text != canonical(text)},
        **({ADMISSION: plugins} if plugins and NODE_RESTRICTION not in f"{plugins} {disabled}" else {}),
        **{name: value for name, value in defaults.items() if value},
    }


def _unmanaged_etcd(live: LiveCluster) -> dict[str, Any] | None:
    """None if this collection installed the etcd or copied its certificates: the inventory must describe that one."""
    found = (live.cluster.get("etcd") or {}).get("external") or {}
    files = {name: found.get(field) for name, field in ETCD_FILES.items() if found.get(field)}
    if not found or str(files.get("ca_file")).startswith(f"{paths.KUBEOPS}/"):
        return None
    return {"endpoints": list(found["endpoints"]), **files, "on_nodes": True}


def _encrypts(live: LiveCluster) -> Any:
    return arguments(live.cluster.get("apiServer")).get("encryption-provider-config")


def arguments(component: Mapping[str, Any] | None) -> dict[str, Any]:
    """Return a component's extraArgs by name, of kubeadm's API v1beta4 (a list) or v1beta3 (a mapping)."""
    found = (component or {}).get("extraArgs") or {}
    if isinstance(found, Mapping):
        return dict(found)
    values: dict[str, Any] = {}
    for entry in found:
        name, value = entry["name"], entry.get("value", "")
        values[name] = value if name not in values else [*_listed(values[name]), value]
    return values


def _listed(value: Any) -> list[Any]:
    return list(value) if isinstance(value, list) else [value]


def _flags(live: LiveCluster, given: Given) -> dict[str, Any]:
    parts = {variable: live.cluster.get(part) for part, variable, _volumes in COMPONENTS}
    parts[ETCD_FLAGS] = (live.cluster.get("etcd") or {}).get("local")
    flags = arguments(live.cluster.get("apiServer"))
    # The role sets only the pair.
    paired = flags.get(RETRY_AFTER) == "true" and WATCH_GRACE in flags
    owners = {name: owner for name, owner in FLAG_OWNERS.items() if paired or owner != ROLE}
    return {
        variable: _with_others(variable, arguments(part), given, owners, keep=given.get(MANUAL) == "keep")
        for variable, part in parts.items()
    }


def _with_others(
    variable: str, live: Mapping[str, Any], given: Given, owners: Mapping[str, str], *, keep: bool = False
) -> dict[str, Any]:
    """Return the variable's own entries, given or live, plus the live entries that belong to unset variables.

    keep: keep its live entries even if it is given, because manual changes became cluster settings.
    """
    others = {name: value for name, value in live.items() if name in owners and owners[name] not in given}
    if live.get("encryption-provider-config") == paths.ENCRYPTION:
        others.pop("encryption-provider-config", None)
    mine = {name: value for name, value in live.items() if name not in owners}
    return {**others, **(mine if keep or variable not in given else {}), **(given.get(variable) or {})}


def _volumes(live: LiveCluster, given: Given) -> dict[str, Any]:
    """The collection's own volumes are kept only if the variables that add them are not set."""
    needed = {"audit-log"} if AUDIT not in given else set()
    files = {name for name in FLAG_OWNERS if FLAG_OWNERS[name] not in given and name.endswith(("-file", "-config"))}
    if files & set(arguments(live.cluster.get("apiServer"))):
        needed.add(API_SERVER_VOLUME)
    return {
        variable: [
            volume
            for volume in (live.cluster.get(part) or {}).get("extraVolumes") or []
            if volume["name"] not in _OUR_VOLUMES or volume["name"] in needed
        ]
        for part, _flags_variable, variable in COMPONENTS
    }


def _overlays(live: LiveCluster, given: Given) -> dict[str, Any]:
    """Settings that have no dedicated variable."""
    gates = {"featureGates": FEATURE_GATES}
    shutdown = graceful_shutdown.DEFAULTS if graceful_shutdown.in_document(live.kubelet) else {}
    kubelet = _changed(live, "KubeletConfiguration", live.kubelet, (*_KUBELET_OWN, "resolvConf", *shutdown))
    kubelet = pod_limits.without(kubelet, pod_limits.in_document(live.kubelet))
    resolver = live.kubelet.get("resolvConf")
    # An empty one turns the file off.
    kubelet.update({} if resolver in (None, stored_fields.FOUND_RESOLVER) else {"resolvConf": resolver})
    proxy = _changed(live, "KubeProxyConfiguration", live.kube_proxy, () if _has_own_cidr(live) else ("clusterCIDR",))
    rest = _rest(live)
    return {
        KUBELET: _with_others(KUBELET, kubelet, given, gates),
        KUBE_PROXY: _with_others(KUBE_PROXY, proxy, given, gates),
        EXTRA: {**({"ClusterConfiguration": rest} if rest else {}), **stored_fields.startup_timeout(live.cluster)},
    }


def _changed(live: LiveCluster, kind: str, document: Document, without: Iterable[str]) -> Document:
    found = differences(stored_fields.known(kind, document, _version(live)), _defaults(live, kind))
    return {key: value for key, value in found.items() if key not in (*without, "apiVersion", "kind")}


def _version(live: LiveCluster) -> str:
    return str(live.cluster.get("kubernetesVersion") or "")


def _defaults(live: LiveCluster, kind: str) -> Document:
    """What kubeadm writes for this cluster where nothing is set: Default in componentconfigs/kubelet.go."""
    printed = live.defaults.get(kind) or {}
    if kind != "KubeletConfiguration":
        return printed
    networking = live.cluster.get("networking") or {}
    derived = {"clusterDomain": networking.get("dnsDomain"), "clusterDNS": _dns(networking.get("serviceSubnet"))}
    derived.update({"clusterDNS": live.kubelet["clusterDNS"]} if _has_dns_cache(live) else {})
    if directory := live.cluster.get("certificatesDir"):
        derived["authentication"] = {"x509": {"clientCAFile": f"{directory.rstrip('/')}/ca.crt"}}
    return merge(printed, {name: value for name, value in derived.items() if value})


def _has_own_cidr(live: LiveCluster) -> bool:
    """kubeadm gives kube-proxy the pod subnet, unless it has a clusterCIDR."""
    own = canonical(live.kube_proxy.get("clusterCIDR"))
    return own not in ("", canonical((live.cluster.get("networking") or {}).get("podSubnet")))


def left_out(live: LiveCluster) -> Iterator[tuple[str, str]]:
    """Return the stored fields that no variable keeps, each with the reason."""
    documents = {
        "ClusterConfiguration": live.cluster,
        "KubeletConfiguration": live.kubelet,
        "KubeProxyConfiguration": live.kube_proxy,
    }
    for kind, document in documents.items():
        if names := stored_fields.unknown(kind, document, _version(live)):
            yield f"{', '.join(names)} of {kind}", "this version of Kubernetes has no such field"
    if live.kubelet.get("containerRuntimeEndpoint"):
        yield "containerRuntimeEndpoint of KubeletConfiguration", "each node gets its own container runtime's socket"
    always = [name for name in _KUBELET_FILLED if live.kubelet and not live.kubelet.get(name)]
    if always:
        yield f"the missing {', '.join(always)} of KubeletConfiguration", "kubeadm fills in its default"
    subnet = (live.cluster.get("networking") or {}).get("podSubnet")
    if subnet and live.kube_proxy and not live.kube_proxy.get("clusterCIDR"):
        yield "the empty clusterCIDR of KubeProxyConfiguration", "kubeadm fills in the pod subnet"


def _has_dns_cache(live: LiveCluster) -> bool:
    subnet = (live.cluster.get("networking") or {}).get("serviceSubnet")
    return bool(subnet and live.kubelet.get("clusterDNS") == nameservers(subnet))


def _dns(service_subnet: str | None) -> list[str]:
    """GetDNSIP in cmd/kubeadm/app/constants/constants.go: the tenth address of the first family."""
    return [str(ip_network(service_subnet.partition(",")[0].strip(), strict=False)[10])] if service_subnet else []


def _rest(live: LiveCluster) -> Document:
    """ClusterConfiguration without the fields that other variables cover."""
    found = _changed(live, "ClusterConfiguration", live.cluster, _MODELLED)
    for part, _flags_variable, _volumes_variable in COMPONENTS:
        found[part] = _left(found.get(part), ("extraArgs", "extraVolumes", "certSANs"))
    for addon in ("dns", "proxy"):
        found[addon] = _left(found.get(addon), ("disabled",))
    etcd = found.get("etcd") or {}
    left = {
        "local": _left(etcd.get("local"), ("extraArgs",)),
        "external": _left(etcd.get("external"), ("endpoints", *ETCD_FILES.values())),
    }
    found["etcd"] = {key: value for key, value in left.items() if value}
    return {key: value for key, value in found.items() if value}


def _left(mapping: Mapping[str, Any] | None, without: Iterable[str]) -> Document:
    return {key: value for key, value in (mapping or {}).items() if key not in without}


_MODELLED = (
    "clusterName",
    "controlPlaneEndpoint",
    "imageRepository",
    "kubernetesVersion",
    "networking",
)
