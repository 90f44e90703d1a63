# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubespray's variables that have an equivalent, and how to convert their values (pure).

Their meaning is in Kubespray's roles kubespray_defaults, kubernetes/control-plane and kubernetes/node.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

from .. import reading, suggestions
from ..live_settings import EXTRA, FEATURE_GATES, KUBE_PROXY, KUBELET, canonical

Values = Mapping[str, Any]
API_SERVER = "kubeops_api_server_extra_args"
CONTROLLER_MANAGER = "kubeops_controller_manager_extra_args"
# Kubespray's defaults that differ from this collection's, or that a conversion needs.
DEFAULTS: Values = {
    "kube_network_plugin": "calico",
    "kube_pods_subnet": "10.233.64.0/18",
    "kube_service_addresses": "10.233.0.0/18",
    "kube_pods_subnet_ipv6": "fd85:ee78:d8a6:8607::1:0/112",
    "kube_service_addresses_ipv6": "fd85:ee78:d8a6:8607::1000/116",
    "kube_network_node_prefix_ipv6": 120,
}
STACKS = ("ipv4_stack", "ipv6_stack", "enable_dual_stack_networks")
KUBE_VIP = ("kube_vip_enabled", "kube_vip_controlplane_enabled", "kube_vip_address")
BALANCER = ("loadbalancer_apiserver", "apiserver_loadbalancer_domain_name", *KUBE_VIP)
NETWORKS = {"calico": "calico", "flannel": "flannel", "cilium": "cilium", "cni": "none", "none": "none"}
# The API server does not start with one of these and no configuration (plugin/pkg/admission in Kubernetes).
CONFIGURED_PLUGINS = ("EventRateLimit", "ImagePolicyWebhook")
OIDC = {
    "url": "issuer-url", "client_id": "client-id", "username_claim": "username-claim",
    "username_prefix": "username-prefix", "groups_claim": "groups-claim", "groups_prefix": "groups-prefix",
}  # fmt: skip


@dataclass(frozen=True)
class Entry:
    """Variables of Kubespray that decide one of ours.

    convert: returns our value, or None if nothing needs to be set; raises ValueError if no value does the same.
    fixed: the setting cannot be changed after the cluster is created. manual: what to do if there is no value.
    context: other variables that convert reads. rest: the keys of the first source that it drops, with what to do.
    """

    sources: tuple[str, ...]
    name: str
    convert: Callable[[Values], Any]
    fixed: bool = False
    manual: str = ""
    context: tuple[str, ...] = ()
    rest: Callable[[Any], Iterator[tuple[str, str]]] | None = None


def yes(values: Values, name: str, default: bool = False) -> bool:
    """A Boolean variable, which is a string in INI files."""
    return bool(reading.read(values.get(name, default), "bool"))


def _one(
    source: str, name: str, convert: Callable[[Any], Any] = str, *, fixed: bool = False, manual: str = ""
) -> Entry:
    return Entry((source,), name, lambda values: convert(values[source]), fixed, manual)


def _field(
    source: str, name: str, path: str, convert: Callable[[Any], Any] = str, *, usual: Any = None, fixed: bool = False
) -> Entry:
    """A key of a mapping. path: keys separated by slashes. usual: the value that Kubernetes has anyway."""

    def nested(given: Any) -> Any:
        value = convert(given)
        if value in (usual, "", {}, []):
            return None
        for key in reversed(path.split("/")):
            value = {key: value}
        return value

    return _one(source, name, nested, fixed=fixed)


def _switch(source: str, name: str, value: Any, *, when: bool = True, fixed: bool = False) -> Entry:
    return _one(source, name, lambda given: value if _bool(given) == when else None, fixed=fixed)


def _unsupported(source: str, harmless: Any, manual: str) -> Entry:
    def refuse(given: Any) -> None:
        if given and (_bool(given) if isinstance(harmless, bool) else str(given)) != harmless:
            raise ValueError(source)

    return _one(source, "", refuse, fixed=True, manual=manual)


def _bool(value: Any) -> bool:
    return bool(reading.read(value, "bool"))


def _list(value: Any) -> list[Any]:
    return list(reading.read(value or [], "list"))


def _dict(value: Any) -> dict[str, Any]:
    return dict(reading.read(value or {}, "dict", words=True))


def _text(value: Any) -> str:
    if value is None or isinstance(value, (Mapping, list, tuple)):
        raise ValueError("not a single value")
    return str(value).lower() if isinstance(value, bool) else str(value)


def _texts(value: Any) -> dict[str, str]:
    return {name: _text(inner) for name, inner in _dict(value).items()}


def _lists(pairs: Iterable[tuple[str, Any]]) -> dict[str, list[Any]]:
    """All values of each key."""
    found: dict[str, list[Any]] = {}
    for key, value in pairs:
        found.setdefault(key, []).append(value)
    return found


def _commas(value: Any) -> str:
    return ",".join(map(str, _list(value)))


def _other_keys(given: Mapping[str, Any], known: tuple[str, ...], fix: str = "") -> Iterator[tuple[str, str]]:
    return ((key, fix) for key in given if key not in known)


def _families(values: Values) -> list[str]:
    """The suffixes of the variables for each IP family in use."""
    six = yes(values, "ipv6_stack", yes(values, "enable_dual_stack_networks"))
    return [suffix for suffix, used in (("", yes(values, "ipv4_stack", True)), ("_ipv6", six)) if used]


def _subnet(source: str, name: str) -> Entry:
    def convert(values: Values) -> str:
        return canonical(",".join({**DEFAULTS, **values}[source + suffix] for suffix in _families(values)))

    return Entry((source, f"{source}_ipv6", *STACKS), name, convert, fixed=True)


def _node_prefixes(values: Values) -> dict[str, str]:
    given = {
        suffix: {**DEFAULTS, **values}.get(f"kube_network_node_prefix{suffix}", 24) for suffix in _families(values)
    }
    flags = {f"node-cidr-mask-size-{suffix[1:] or 'ipv4'}": str(bits) for suffix, bits in given.items()}
    return {} if flags == {"node-cidr-mask-size-ipv4": "24"} else flags


def _virtual_ip(values: Values) -> str:
    used = yes(values, "kube_vip_enabled") and yes(values, "kube_vip_controlplane_enabled")
    return str(values["kube_vip_address"]) if used else ""


def _endpoint(values: Values) -> str:
    """With a virtual IP, haproxy shares the machines of the API servers, so it needs another port."""
    balancer, vip = _dict(values.get("loadbalancer_apiserver")), _virtual_ip(values)
    if not (balancer or vip):
        return ""
    host = values.get("apiserver_loadbalancer_domain_name") or vip or balancer["address"]
    port = 8443 if vip else balancer.get("port") or values.get("kube_apiserver_port") or 6443
    return suggestions.endpoint(str(host), int(port))


def _balancer_rest(balancer: Any) -> Iterator[tuple[str, str]]:
    return _other_keys(_dict(balancer), ("address", "port"))


def _balancer(values: Values) -> str:
    return "external" if values.get("loadbalancer_apiserver") and not _virtual_ip(values) else ""


def _taint(text: str) -> dict[str, str]:
    """key=value:effect, as kubectl taint takes it."""
    rest, effect = text.rsplit(":", 1)
    key, __, value = rest.partition("=")
    return {"key": key, **({"value": value} if value else {}), "effect": effect}


def _gates(value: Any) -> dict[str, bool]:
    return {name.strip(): _bool(text) for name, text in (str(gate).split("=") for gate in _list(value))}


def _oidc(values: Values) -> dict[str, str]:
    given = {f"oidc-{flag}": values.get(f"kube_oidc_{name}") for name, flag in OIDC.items()}
    return {flag: str(value) for flag, value in given.items() if value and yes(values, "kube_oidc_auth")}


def _mirrors(registries: Any) -> dict[str, list[Any]]:
    return _lists(
        (
            registry["prefix"],
            {"url": mirror["host"], "skip_verify": True} if yes(mirror, "skip_verify") else mirror["host"],
        )
        for registry in _list(registries)
        for mirror in registry["mirrors"]
    )


def _mirrors_rest(registries: Any) -> Iterator[tuple[str, str]]:
    """The keys are those of roles/container-engine/containerd/templates/hosts.toml.j2."""
    fixes = {"ca": "give the mirror in kubeops_registry_mirrors as url and ca, the certificate itself"}
    for registry in _list(registries):
        yield from _other_keys(registry, ("prefix", "mirrors"))
        if not registry["mirrors"]:
            yield "prefix", "add mirrors to the entry that has none"
        for mirror in registry["mirrors"]:
            usual = ("capabilities",) if {*_list(mirror.get("capabilities"))} == {"pull", "resolve"} else ()
            for key, __ in _other_keys(mirror, ("host", "skip_verify", *usual)):
                yield f"mirrors.{key}", fixes.get(key, "")


def _without_kube_proxy(values: Values) -> list[str]:
    replaced = str(values.get("cilium_kube_proxy_replacement")).lower() in ("true", "strict")
    removed = yes(values, "kube_proxy_remove") or (replaced and values.get("kube_network_plugin") == "cilium")
    return ["coredns"] if removed else []


def _calico(sources: tuple[str, ...], name: str, convert: Callable[[Values], Any], manual: str = "") -> Entry:
    """A setting that has no effect with another pod network."""

    def for_calico(values: Values) -> Any:
        return convert(values) if {**DEFAULTS, **values}["kube_network_plugin"] == "calico" else None

    return Entry(sources, f"kubeops_calico_{name}", for_calico, manual=manual, context=("kube_network_plugin",))


def _encapsulation(values: Values) -> str:
    """Empty for VXLAN, which new clusters get anyway."""
    suffixes = {"Always": "", "CrossSubnet": "-cross-subnet"}
    modes = {"ipip": values.get("calico_ipip_mode", "Never"), "vxlan": values.get("calico_vxlan_mode", "Always")}
    found = next((kind + suffixes[mode] for kind, mode in modes.items() if mode != "Never"), "none")
    return "" if found == "vxlan" else found


def _peers(values: Values) -> list[dict[str, Any]]:
    peers = _list(values.get("peers")) if yes(values, "peer_with_router") else []
    if any(peer.get("scope") != "global" for peer in map(_dict, peers)):
        raise ValueError("peers of single nodes")
    return [{"address": peer["router_id"], "as_number": int(peer["as"])} for peer in peers]


def _peers_rest(peers: Any) -> Iterator[tuple[str, str]]:
    return (key for peer in _list(peers) for key in _other_keys(peer, ("router_id", "as", "scope")))


def _cluster() -> Iterator[Entry]:
    yield _one("kube_version", "kubeops_version", lambda version: str(version).removeprefix("v"))
    yield _one("cluster_name", "kubeops_cluster_name")
    yield Entry(
        ("dns_domain", "cluster_name"),
        "kubeops_dns_domain",
        lambda given: str(given.get("dns_domain") or given["cluster_name"]),
        fixed=True,
    )
    yield _one("kube_apiserver_port", "kubeops_api_port", int, fixed=True)
    yield Entry(
        BALANCER, "kubeops_endpoint", _endpoint, fixed=True, context=("kube_apiserver_port",), rest=_balancer_rest
    )
    yield Entry(BALANCER, "kubeops_load_balancer", _balancer)
    yield Entry(KUBE_VIP, "kubeops_vip", _virtual_ip)
    yield _one("supplementary_addresses_in_ssl_keys", "kubeops_api_server_extra_sans", _list)
    yield _one("kube_image_repo", "kubeops_image_repository")
    yield _switch("kube_encrypt_secret_data", "kubeops_encryption_at_rest", True, fixed=True)
    yield _switch("kubernetes_audit", "kubeops_audit_policy", "default")
    yield _one("kube_feature_gates", FEATURE_GATES, _gates)
    yield _switch("metrics_server_enabled", "kubeops_extra_addons", ["metrics-server"])
    yield _switch("enable_dns_autoscaler", "kubeops_extra_addons", ["dns-autoscaler"])
    yield _field(
        "kube_asymmetric_encryption_algorithm",
        EXTRA,
        "ClusterConfiguration/encryptionAlgorithm",
        usual="RSA-2048",
        fixed=True,
    )
    yield _field(
        "kube_ca_cert_validity_period",
        EXTRA,
        "ClusterConfiguration/caCertificateValidityPeriod",
        usual="87600h",
        fixed=True,
    )
    yield _field("kube_cert_validity_period", EXTRA, "ClusterConfiguration/certificateValidityPeriod", usual="8760h")
    yield _unsupported("kube_external_ca_mode", False, "see docs/certificates.md for an external CA")
    yield _unsupported("etcd_events_cluster_enabled", False, "Events are stored in the same etcd as all other objects")
    manual = "Kubernetes has only external cloud providers: set kubeops_cloud_provider to external"
    providers = {"": "", "external": "external"}
    yield _one("cloud_provider", "kubeops_cloud_provider", providers.__getitem__, fixed=True, manual=manual)


def _network() -> Iterator[Entry]:
    manual = "set kubeops_cni to manifest with cni_manifest, or to none and install the plugin yourself"
    yield _one("kube_network_plugin", "kubeops_cni", NETWORKS.__getitem__, fixed=True, manual=manual)
    yield _subnet("kube_pods_subnet", "kubeops_pod_subnet")
    yield _subnet("kube_service_addresses", "kubeops_service_subnet")
    yield Entry(
        ("kube_network_node_prefix", "kube_network_node_prefix_ipv6", *STACKS),
        CONTROLLER_MANAGER,
        _node_prefixes,
        fixed=True,
    )
    yield _unsupported(
        "calico_pool_cidr", "", "Calico's pool is the whole kubeops_pod_subnet, unless you set cni_manifest"
    )
    yield _unsupported("calico_pool_blocksize", "26", "Calico's blocks are /26, unless you set cni_manifest")
    yield _calico(("calico_ipip_mode", "calico_vxlan_mode"), "encapsulation", _encapsulation)
    yield _calico(("calico_mtu",), "mtu", lambda values: int(values["calico_mtu"]))
    yield _calico(("global_as_num",), "as_number", lambda values: int(values["global_as_num"]))
    manual = "set kubeops_calico_bgp_peers, with a node_selector for the peers of single nodes"
    yield replace(_calico(("peers", "peer_with_router"), "bgp_peers", _peers, manual), rest=_peers_rest)
    removal = ("kube_proxy_remove", "cilium_kube_proxy_replacement")
    yield Entry(removal, "kubeops_addons", _without_kube_proxy, context=("kube_network_plugin",))
    yield _field("kube_proxy_mode", KUBE_PROXY, "mode", usual="iptables")
    yield _field("kube_proxy_strict_arp", KUBE_PROXY, "ipvs/strictARP", _bool, usual=False)
    yield _field("kube_proxy_metrics_bind_address", KUBE_PROXY, "metricsBindAddress")


def _stub_zones(entries: Any) -> dict[str, list[str]]:
    return _lists(
        (zone, server)
        for entry in _list(entries)
        for zone in _list(entry["zones"])
        for server in _list(entry["nameservers"])
    )


def _zones_rest(entries: Any) -> Iterator[tuple[str, str]]:
    fix = "add it to the zone's block in the ConfigMap coredns; later runs keep it"
    for entry in _list(entries):
        yield from _other_keys(entry, ("zones", "nameservers"), fix)
        if not (entry["zones"] and entry["nameservers"]):
            yield "zones" if entry["zones"] else "nameservers", "give every entry both zones and nameservers"


def _hosts(text: Any) -> dict[str, Any]:
    """The content of a hosts file."""
    lines = (line.partition("#")[0].split() for line in str(text).splitlines())
    found = _lists((name, words[0]) for words in lines for name in words[1:])
    return {name: addresses if addresses[1:] else addresses[0] for name, addresses in found.items()}


def _dns() -> Iterator[Entry]:
    yield _one("upstream_dns_servers", "kubeops_dns_upstreams", _list)
    yield replace(_one("coredns_external_zones", "kubeops_dns_stub_zones", _stub_zones), rest=_zones_rest)
    yield _one("dns_etchosts", "kubeops_dns_hosts", _hosts)
    yield _switch("enable_nodelocaldns", "kubeops_dns_cache", True)


def _plugins(plugins: Any) -> str:
    return _commas([name for name in _list(plugins) if name not in CONFIGURED_PLUGINS])


def _plugins_rest(plugins: Any) -> Iterator[tuple[str, str]]:
    fix = "enable it only with its configuration, as in docs/coming_from_kubespray.md"
    return ((name, fix) for name in _list(plugins) if name in CONFIGURED_PLUGINS)


def _flags() -> Iterator[Entry]:
    enabled = _field("kube_apiserver_enable_admission_plugins", API_SERVER, "enable-admission-plugins", _plugins)
    yield replace(enabled, rest=_plugins_rest)
    yield _field("kube_apiserver_disable_admission_plugins", API_SERVER, "disable-admission-plugins", _commas)
    yield _field("kube_apiserver_node_port_range", API_SERVER, "service-node-port-range", usual="30000-32767")
    yield _field("kube_api_runtime_config", API_SERVER, "runtime-config", _commas)
    yield _field("event_ttl_duration", API_SERVER, "event-ttl", usual="1h0m0s")
    yield Entry(("kube_oidc_auth", *(f"kube_oidc_{name}" for name in OIDC)), API_SERVER, _oidc)
    yield _one("kube_kubeadm_apiserver_extra_args", API_SERVER, _texts)
    yield _one("kube_kubeadm_controller_extra_args", CONTROLLER_MANAGER, _texts)
    yield _one("kube_kubeadm_scheduler_extra_args", "kubeops_scheduler_extra_args", _texts)


def _nodes() -> Iterator[Entry]:
    yield Entry(
        ("ip", "access_ip"), "kubeops_node_ip", lambda given: str(given.get("ip") or given.get("access_ip", ""))
    )
    yield _one("kube_override_hostname", "kubeops_node_name", lambda name: str(name).lower(), fixed=True)
    yield _one("node_labels", "kubeops_node_labels", _texts)
    yield _one("node_taints", "kubeops_node_taints", lambda taints: [_taint(str(taint)) for taint in _list(taints)])
    yield _one("container_manager", "kubeops_container_runtime", fixed=True)
    yield _one("kubelet_cgroup_driver", "kubeops_cgroup_driver", fixed=True)
    yield replace(_one("containerd_registries_mirrors", "kubeops_registry_mirrors", _mirrors), rest=_mirrors_rest)
    yield from (_one(name, f"kubeops_{name}") for name in ("http_proxy", "https_proxy", "no_proxy"))
    yield _switch("kubelet_fail_swap_on", "kubeops_swap", "tolerate", when=False)
    yield _switch("kubelet_rotate_server_certificates", "kubeops_kubelet_serving_certificates", True)
    yield _field("kubelet_max_pods", KUBELET, "maxPods", int, usual=110)
    yield _field("kubelet_pod_pids_limit", KUBELET, "podPidsLimit", int, usual=-1)
    yield _field("eviction_hard", KUBELET, "evictionHard", _texts)
    for scope in ("kube", "system"):
        for resource in ("cpu", "memory", "ephemeral-storage", "pid"):
            yield _field(f"{scope}_{resource.replace('-', '_')}_reserved", KUBELET, f"{scope}Reserved/{resource}")
    yield _one("kubelet_config_extra_args", KUBELET, _dict)


ENTRIES = (*_cluster(), *_network(), *_dns(), *_flags(), *_nodes())
ETCD_TYPE = ("etcd_deployment_type", "etcd_kubeadm_enabled")
# The only variables that are templated. Others may have side effects, such as a password lookup that writes a file.
SOURCES = frozenset({*ETCD_TYPE, *(source for entry in ENTRIES for source in entry.sources)})
