# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory variables with which Kubespray's settings of kubelet, containerd and etcd survive a take-over (pure).

A setting is carried over if all nodes agree on it, and if it is not the default of its component. What the inventory
sets already takes precedence. Anything else is refused.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

import yaml

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import Leaves, leaves, merge, nested, without
from ....module_utils._host.runtime import mirrors
from ....module_utils._operations.take_over.kubelet import filters_addresses
from ....module_utils._version.version import numbers
from ..._inventory.etcd_pin import etcd_pin
from ..._inventory.live_settings import ETCD_FLAGS, EXTRA, FEATURE_GATES, KUBELET
from ..._inventory.schema import BY_NAME
from ..create.dns import CACHE
from . import carried_endpoint, carried_network

Values = Mapping[str, Any]

OVERRIDES, MIRRORS = "container_runtime_config_overrides", "kubeops_registry_mirrors"
SYSCTLS, DRIVER = "node_prep_sysctls_extra", "kubeops_cgroup_driver"
SERVING = "kubeops_kubelet_serving_certificates"
# The defaults of the role variables that are read or set here.
ROLE_DEFAULTS: Values = {OVERRIDES: {}, SYSCTLS: {}, "container_runtime_sandbox_image": ""}
ETCD_VARIABLES = ("etcd_version", "etcd_data_dir", "etcd_settings")

# pkg/kubelet/apis/config/v1beta1/defaults.go and cmd/kubeadm/app/componentconfigs/kubelet.go. Leaving these out lets a
# hardening profile change them.
KUBELET_DEFAULTS: Values = {
    "authentication": {"anonymous": {"enabled": False}, "webhook": {"enabled": True}},
    "authorization": {"mode": "Webhook"}, "containerLogMaxFiles": 5, "containerLogMaxSize": "10Mi",
    "eventRecordQPS": 50, "healthzBindAddress": "127.0.0.1", "healthzPort": 10248, "maxPods": 110,
    "nodeStatusUpdateFrequency": "10s", "podPidsLimit": -1, "readOnlyPort": 0, "rotateCertificates": True,
    "staticPodPath": paths.MANIFESTS,
}  # fmt: skip
# These often depend on a node's size or role.
RESERVATIONS = ("kubeReserved", "systemReserved")
# kubeadm chooses between them on each node.
RESOLVERS = ("/etc/resolv.conf", "/run/systemd/resolve/resolv.conf")
# With protectKernelDefaults, a kubelet does not start without these (setupKernelTunables in pkg/kubelet/cm).
KERNEL_DEFAULTS = {
    "kernel.keys.root_maxbytes": 25000000, "kernel.keys.root_maxkeys": 1000000, "kernel.panic": 10,
    "kernel.panic_on_oops": 1, "vm.overcommit_memory": 1, "vm.panic_on_oom": 0,
}  # fmt: skip

# By the end of their path, which is the same in all versions of containerd's configuration.
RUNTIME_DEFAULTS: Leaves = {
    ("root",): "/var/lib/containerd", ("state",): "/run/containerd", ("oom_score",): 0,
    ("grpc", "max_recv_message_size"): 16777216, ("grpc", "max_send_message_size"): 16777216,
    ("debug", "address"): "", ("debug", "level"): "info", ("debug", "format"): "", ("debug", "uid"): 0,
    ("debug", "gid"): 0, ("metrics", "address"): "", ("metrics", "grpc_histogram"): False,
    ("max_container_log_line_size",): 16384, ("enable_selinux",): False, ("disable_apparmor",): False,
    ("tolerate_missing_hugetlb_controller",): True, ("disable_hugetlb_controller",): True,
    ("snapshotter",): "overlayfs", ("image_pull_progress_timeout",): "5m", ("default_runtime_name",): "runc",
    ("registry", "config_path"): "/etc/containerd/certs.d", ("runc", "runtime_type"): "io.containerd.runc.v2",
    ("runtime_engine",): "", ("runtime_root",): "", ("options", "Root"): "",
    # Found on the PATH, and kept by the role container_runtime on the nodes that have it.
    ("runc", "options", "BinaryName"): "/usr/local/bin/runc",
    ("runc", "base_runtime_spec"): "/etc/containerd/cri-base.json",
}  # fmt: skip
SYSTEMD, SANDBOX = ("runc", "options", "SystemdCgroup"), (("sandbox_image",), ("pinned_images", "sandbox"))

METRICS = "listen-metrics-urls"
# kubeadm puts these into etcd's certificates itself.
LOCAL_NAMES = ("localhost", "127.0.0.1", "::1")
# kubeadm derives these from the node (getEtcdCommand in cmd/kubeadm/app/phases/etcd/local.go).
ETCD_OF_NODE = (
    "name", "advertise-client-urls", "initial-advertise-peer-urls", "listen-client-urls", "listen-peer-urls",
    "initial-cluster", "initial-cluster-state", "initial-cluster-token", "trusted-ca-file", "cert-file", "key-file",
    "peer-trusted-ca-file", "peer-cert-file", "peer-key-file",
)  # fmt: skip
# Of etcd, kubeadm or Kubespray. Later etcd versions refuse to start with some of these flags.
ETCD_DEFAULTS = {
    "client-cert-auth": "true", "peer-client-cert-auth": "true", "proxy": "off", "metrics": "basic",
    "log-level": "info", "max-snapshots": "5", "max-wals": "5", "max-request-bytes": "1572864",
    "quota-backend-bytes": "2147483648", "experimental-initial-corrupt-check": "true", "enable-v2": "true",
    "experimental-watch-progress-notify-interval": "5s",
}  # fmt: skip


@dataclass(frozen=True)
class Seen:
    """found: each host's result of the module take_over. cluster: its entry of that name.

    given: the inventory's variables, as a control plane node has them. own_overrides: the value of OVERRIDES on the
    hosts that have another one. own_names: the names and addresses of the control plane nodes. public: one of them
    also has another address, which is public. proxied: some nodes have nginx-proxy.
    """

    found: Mapping[str, Values]
    cluster: Values
    given: Values
    own_overrides: Mapping[str, Values] = field(default_factory=dict)
    own_names: Sequence[str] = ()
    calico: carried_network.Manifest = field(default_factory=carried_network.Manifest)
    public: bool = False
    proxied: bool = False

    def value(self, name: str) -> Any:
        """A variable, or its default."""
        return self.given.get(name, ROLE_DEFAULTS[name] if name in ROLE_DEFAULTS else BY_NAME[name].default)

    def part(self, name: str) -> dict[str, Values]:
        """The part by host, where it has not been taken over."""
        return {host: found[name] for host, found in self.found.items() if found.get(name)}


def variables(seen: Seen) -> dict[str, Any]:
    """The variables that the inventory must change, with their complete values. Raises Refusal."""
    _refuse_uneven_filter(seen)
    wanted = {**_endpoint(seen), **_kubelet(seen), **_etcd(seen)}
    wanted.update(_runtime(seen, wanted.get(DRIVER, seen.value(DRIVER))))
    wanted.update(_coredns(seen, wanted.get(EXTRA, seen.value(EXTRA))))
    wanted.update(carried_network.variables(seen.cluster, seen.given, seen.calico))
    if wanted.get(CACHE):
        wanted[KUBELET] = {**wanted.get(KUBELET, seen.value(KUBELET))}
        wanted[KUBELET].pop("clusterDNS", None)
    # Its default does not apply to an existing cluster.
    unset = {SERVING} - set(seen.given)
    return {name: value for name, value in wanted.items() if value != seen.value(name) or name in unset}


def notes(seen: Seen) -> Iterator[str]:
    """What the variables cannot express."""
    if (seen.cluster["coredns"] or {}).get("stays"):
        yield f"CoreDNS is left as it is and will not be upgraded, because {seen.cluster['coredns']['stays']}."
    yield from carried_network.notes(seen.cluster, seen.given, seen.calico)
    if any(kubelet["bound"] for kubelet in seen.part("kubelet").values()):
        yield "The kubelets keep listening only on their node's address. Those of new nodes listen on all addresses."
    yield from _unit_notes(seen) if seen.part("kubelet") else ()
    if any(_metrics(seen, member["flags"]) for member in seen.part("etcd").values()):
        yield "etcd will serve its metrics at all addresses of its node."
    if differing := list({**own_overrides(seen), **own_reservations(seen)}):
        yield f"New nodes do not get the containerd settings or reserved resources that only {some(differing)} has."
    runtimes = seen.part("runtime").values()
    if any(path[-1] == "base_runtime_spec" for runtime in runtimes for path in leaves(runtime["config"])):
        yield "The nodes keep /etc/containerd/cri-base.json, which limits open files. New nodes have no such file."
    closed = sorted(
        {name for runtime in runtimes for name, hosts in runtime["registries"].items() if _server(name, hosts)}
    )
    if closed:
        yield f"If all mirrors of {some(closed)} fail, containerd will try the registry itself."


def agreed(by_host: Mapping[str, Leaves], decided: Values, variable: str, other_fix: str = "") -> Leaves:
    """The settings that all hosts have, without those that the variable decides. Raises Refusal if the hosts differ."""
    settled, first = leaves(decided), next(iter(by_host.values()))
    open_paths = dict.fromkeys(path for values in by_host.values() for path in values if path not in settled)
    differing = {
        path: [host for host, values in by_host.items() if values.get(path) != first.get(path)] for path in open_paths
    }
    lines = [f"{'.'.join(path)} ({some(hosts)})" for path, hosts in differing.items() if hosts]
    if lines:
        raise Refusal(
            f"the nodes have different settings, and {variable} can keep only one value",
            f"these differ from {next(iter(by_host))}: {'; '.join(lines)}",
            f"set the values for all nodes in {variable}{other_fix}",
            rule="take_over.differences",
        )
    return {path: first[path] for path in open_paths}


def _filtering(seen: Seen) -> list[str]:
    return [host for host, found in seen.found.items() if filters_addresses(found.get("kept_unit", ""))]


def _unit_notes(seen: Seen) -> Iterator[str]:
    if _filtering(seen):
        yield (
            f"The kubelets keep their IP address filter in {paths.KUBELET_KEPT}. From now on, it also admits the "
            "inventory's hosts, the API's endpoint and the pod subnet."
        )
    if len({found.get("kept_unit", "") for found in seen.found.values()}) > 1:
        yield f"{paths.KUBELET_KEPT} differs between the nodes. New nodes get that of a control plane node."


def _refuse_uneven_filter(seen: Seen) -> None:
    """Later runs learn about the filter from a control plane node."""
    filtering = _filtering(seen)
    without = [host for host in seen.part("cluster") if host not in filtering]
    if filtering and without:
        raise Refusal(
            "kubelets with an IP address filter would lock out new control plane nodes",
            f"{some(filtering)} has such a filter, but not the control plane node {some(without)}",
            "run Kubespray with kubelet_systemd_hardening for all nodes first",
            rule="take_over.kubelet_unit",
        )


def _endpoint(seen: Seen) -> dict[str, Any]:
    given, port = str(seen.value("kubeops_endpoint")), int(seen.value("kubeops_api_port"))
    wanted = carried_endpoint.variables(given, port, seen.own_names, proxied=seen.proxied)
    endpoint = wanted.get("kubeops_endpoint", given)
    return {**wanted, **carried_endpoint.cilium(seen.given, seen.cluster["endpoint"], port, endpoint)}


def _kubelet(seen: Seen) -> dict[str, Any]:
    if not seen.part("kubelet"):
        return {}
    usual = _usual_reservations(seen)
    by_host = {
        host: {
            **{path: value for path, value in _kubelet_fields(found).items() if path[0] not in RESERVATIONS},
            **usual,
        }
        for host, found in seen.part("kubelet").items()
    }
    fields = agreed(
        by_host, seen.value(KUBELET), KUBELET, ", and those for single nodes in kubeops_node_kubelet_config"
    )
    defaults = leaves({**KUBELET_DEFAULTS, "clusterDomain": seen.value("kubeops_dns_domain")})
    config = nested({path: value for path, value in fields.items() if value != defaults.get(path)})
    if config.get("featureGates") == seen.value(FEATURE_GATES):
        del config["featureGates"]
    own = {
        DRIVER: config.pop("cgroupDriver", seen.value(DRIVER)),
        "kubeops_swap": seen.value("kubeops_swap") if config.pop("failSwapOn", True) else "tolerate",
        **({SERVING: True} if config.pop("serverTLSBootstrap", False) else {}),
    }
    config = merge(config, seen.value(KUBELET))
    sysctls = {SYSCTLS: {**KERNEL_DEFAULTS, **seen.value(SYSCTLS)}} if config.get("protectKernelDefaults") else {}
    return {**own, KUBELET: config, **sysctls}


def own_reservations(seen: Seen) -> dict[str, dict[str, Any]]:
    """kubeops_node_kubelet_config for each host that reserves other amounts than most workers."""
    usual, decided = _usual_reservations(seen), leaves(seen.value(KUBELET))
    differing = {
        host: {path: own.get(path, "0") for path in {**usual, **own} if own.get(path) != usual.get(path)}
        for host, own in _reservations(seen).items()
    }
    wanted = {host: without(nested(own), decided) for host, own in differing.items()}
    return {host: fields for host, fields in wanted.items() if fields}


def _reservations(seen: Seen) -> dict[str, Leaves]:
    return {
        host: {path: value for path, value in _kubelet_fields(found).items() if path[0] in RESERVATIONS}
        for host, found in seen.part("kubelet").items()
    }


def _usual_reservations(seen: Seen) -> Leaves:
    """Those that new nodes get."""
    by_host = _reservations(seen)
    workers = [fields for host, fields in by_host.items() if host not in seen.part("cluster")]
    counted = Counter(tuple(fields.items()) for fields in workers or by_host.values())
    return dict(max(counted, key=counted.__getitem__, default=()))


def _kubelet_fields(found: Values) -> Leaves:
    config = yaml.safe_load(str(found["config"]))
    of_node = ["apiVersion", "kind", "containerRuntimeEndpoint"]
    of_node += ["address"] if found["bound"] else []
    of_node += ["resolvConf"] if config.get("resolvConf") in RESOLVERS else []
    return leaves({name: value for name, value in config.items() if name not in of_node})


def _etcd(seen: Seen) -> dict[str, Any]:
    members = seen.part("etcd")
    if not members:
        return _etcd_image(seen)
    by_host = {host: _etcd_flags(seen, member["flags"]) for host, member in members.items()}
    flags = nested(agreed(by_host, seen.value(ETCD_FLAGS), ETCD_FLAGS))
    running = max((member["version"] for member in members.values()), key=numbers)
    names = sorted({name for member in members.values() for name in member["names"]} - {*seen.own_names, *LOCAL_NAMES})
    local = {
        "dataDir": flags.pop("data-dir", "").rstrip("/"),
        "imageTag": etcd_pin(seen.value(EXTRA)) or etcd_tag(running, seen.cluster["etcd_tag"]),
        "serverCertSANs": names,
    }
    local = {key: value for key, value in local.items() if value and value != paths.ETCD_DATA}
    extra = merge({"ClusterConfiguration": {"etcd": {"local": local}}} if local else {}, seen.value(EXTRA))
    return {"kubeops_external_etcd": {}, ETCD_FLAGS: {**flags, **seen.value(ETCD_FLAGS)}, EXTRA: extra}


def _etcd_image(seen: Seen) -> dict[str, Any]:
    """With etcd_deployment_type: kubeadm, the image is etcd's own, whose repository lacks kubeadm's tags."""
    local, found = ("ClusterConfiguration", "etcd", "local"), seen.value(EXTRA)
    if not seen.part("kubelet") or leaves(found).get((*local, "imageRepository")) != "quay.io/coreos":
        return {}
    tag = etcd_tag(".".join(map(str, numbers(etcd_pin(found)))), seen.cluster["etcd_tag"])
    rest = without(found, [(*local, "imageRepository"), (*local, "imageTag")])
    return {EXTRA: merge(rest, nested({(*local, "imageTag"): tag})) if tag else rest}


def _metrics(seen: Seen, flags: Mapping[str, str]) -> dict[str, str]:
    """etcd_metrics_port names each node's address, and all members share their flags. Raises Refusal."""
    urls = [urlsplit(url) for url in flags.get(METRICS, "").split(",")]
    ports = {url.port for url in urls if url.scheme == "http" and url.hostname in seen.own_names}
    if not ports or METRICS in seen.value(ETCD_FLAGS):
        return {}
    anywhere = f"http://0.0.0.0:{min(filter(None, ports))}"
    if seen.public:
        raise Refusal(
            "etcd's metrics would also be served at a public address, without authentication",
            f"{METRICS} is {flags[METRICS]}, and all members must have the same value",
            f"set {METRICS} in {ETCD_FLAGS} to {anywhere} if a firewall protects it, or else to http://127.0.0.1:2381",
            rule="take_over.etcd_settings",
        )
    return {METRICS: anywhere}


def _etcd_flags(seen: Seen, flags: Mapping[str, str]) -> Leaves:
    return {
        (name,): value
        for name, value in {**flags, **_metrics(seen, flags)}.items()
        if name not in ETCD_OF_NODE and value.lower() != ETCD_DEFAULTS.get(name)
    }


def etcd_tag(running: str, default: str) -> str:
    """The image tag to pin; empty if kubeadm's own is this release or a later patch of it."""
    old, new = numbers(running), numbers(default)
    return "" if new[:2] == old[:2] and new >= old else f"{running}-0"


def _coredns(seen: Seen, extra: Values) -> dict[str, Any]:
    """Kubespray pins the image tag, with which upgrades would leave CoreDNS as it is."""
    if not seen.cluster["coredns"] or seen.cluster["coredns"]["stays"]:
        return {}
    cluster = dict(extra.get("ClusterConfiguration") or {})
    dns = {key: value for key, value in (cluster.pop("dns", None) or {}).items() if key != "imageTag"}
    cluster.update({"dns": dns} if dns else {})
    addons = sorted({"coredns", *seen.value("kubeops_addons")})
    return {"kubeops_addons": addons, EXTRA: {**extra, "ClusterConfiguration": cluster} if extra else extra}


def _runtime(seen: Seen, driver: str) -> dict[str, Any]:
    runtimes = seen.part("runtime")
    if not runtimes:
        return {}
    for host, found in runtimes.items():
        _refuse_runtime(seen, host, found, driver)
    by_host = {host: _mirrors(runtime["registries"], seen.value(MIRRORS)) for host, runtime in runtimes.items()}
    return {
        OVERRIDES: _shared_overrides(seen),
        MIRRORS: {**nested(agreed(by_host, seen.value(MIRRORS), MIRRORS)), **seen.value(MIRRORS)},
        **_sandbox(seen, next(iter(runtimes.values()))["config"]),
    }


def _overrides(seen: Seen) -> dict[str, Leaves]:
    """By host, for those that have no value of their own."""
    runtimes = seen.part("runtime").items()
    return {host: _runtime_fields(found["config"]) for host, found in runtimes if host not in seen.own_overrides}


def _shared_overrides(seen: Seen) -> dict[str, Any]:
    """What all hosts have, and so new ones get."""
    first, *others = _overrides(seen).values() or [{}]
    common = {path: value for path, value in first.items() if all(other.get(path) == value for other in others)}
    return merge(nested(common), seen.value(OVERRIDES))


def own_overrides(seen: Seen) -> dict[str, dict[str, Any]]:
    """The complete value for each host that has more, such as the runtime for its GPU."""
    complete = {host: merge(nested(fields), seen.value(OVERRIDES)) for host, fields in _overrides(seen).items()}
    shared = _shared_overrides(seen)
    return {host: value for host, value in complete.items() if value != shared}


def _ends(path: tuple[str, ...], end: tuple[str, ...]) -> bool:
    return path[-len(end) :] == end


def _runtime_fields(config: Values) -> Leaves:
    """Without what the role container_runtime writes itself."""
    return {
        path: value
        for path, value in leaves(config).items()
        if path != ("version",)
        and not any(_ends(path, end) for end in (SYSTEMD, *SANDBOX))
        and not any(_ends(path, end) and value == default for end, default in RUNTIME_DEFAULTS.items())
    }


def _sandbox(seen: Seen, config: Values) -> dict[str, str]:
    """The tag follows the Kubernetes version, unless the image is from another repository."""
    image = next((str(value) for path, value in leaves(config).items() if any(_ends(path, end) for end in SANDBOX)), "")
    usual = image.rpartition(":")[0] in ("", f"{seen.value('kubeops_image_repository')}/pause")
    return {} if usual or seen.value("container_runtime_sandbox_image") else {"container_runtime_sandbox_image": image}


def _refuse_runtime(seen: Seen, host: str, found: Values, driver: str) -> None:
    fields, own = _runtime_fields(found["config"]), seen.own_overrides.get(host)
    systemd = any(_ends(path, SYSTEMD) and value for path, value in leaves(found["config"]).items())
    known = {
        name
        for registry in seen.value("kubeops_registry_auth")
        for name in (registry, mirrors.containerd_login_host(registry))
    }
    logins = [name for name in found["logins"] if name not in known]
    lost = [".".join(path) for path in fields if own is not None and path not in leaves(own)]
    specs = [".".join(path) for path in fields if path[-1] == "base_runtime_spec" and own is None]
    no_proxy = found["proxy"] and not (seen.value("kubeops_http_proxy") or seen.value("kubeops_https_proxy"))
    for failed, evidence, fix in (
        (systemd != (driver == "systemd"), f"its cgroup driver is not the kubelet's, {driver}", "make them agree"),
        (logins, f"it has credentials for {some(logins)}", "add them to kubeops_registry_auth, in Ansible Vault"),
        (no_proxy, "it uses an HTTP proxy", "set kubeops_http_proxy, kubeops_https_proxy and kubeops_no_proxy"),
        (lost, f"the host's own {OVERRIDES} lacks {', '.join(lost)}", "add these settings to it"),
        (specs, f"new nodes would lack the file in {', '.join(specs)}", f"give this host its own {OVERRIDES}"),
    ):
        if failed:
            what = f"containerd's configuration on {host} cannot be carried over"
            raise Refusal(what, evidence, fix, rule="take_over.runtime")


def _server(directory: str, hosts: Values) -> str:
    """The server in a hosts.toml, unless it is the registry itself."""
    usual = ("", f"https://{directory}", f"https://{mirrors.containerd_login_host(directory)}")
    return "" if hosts["server"].rstrip("/") in usual else str(hosts["server"])


def _mirrors(registries: Mapping[str, Values], decided: Values) -> Leaves:
    found: Leaves = {}
    for directory, hosts in registries.items():
        name = mirrors.ALL if directory == mirrors.containerd_directory(mirrors.ALL) else directory
        entries = [] if name in decided else [_mirror(name, mirror) for mirror in hosts["mirrors"]]
        if _server(directory, hosts) not in ("", *(mirror["url"] for mirror in hosts["mirrors"])):
            entries.append(_server(directory, hosts))
        if entries not in ([], [f"https://{mirrors.containerd_login_host(name)}"]):
            found[(name,)] = entries
    return found


def _mirror(registry: str, found: Values) -> Any:
    """An entry of kubeops_registry_mirrors."""
    entry = {name: found[name] for name in ("url", "ca", "skip_verify") if found.get(name)}
    other = [name for name in found if name not in ("url", "ca", "skip_verify", "override_path", "capabilities")]
    if not {"pull", "resolve"} <= {*found.get("capabilities", ("pull", "resolve"))}:
        other.append("capabilities")
    if bool(found.get("override_path")) != mirrors.Mirror(found["url"]).has_api_root:
        other.append("override_path")
    if "@" in found["url"]:
        other.append("a user name")
    problem = f"it has {' and '.join(other)}" if other else mirrors.problem(registry, [entry])
    if problem:
        fix = f"add {registry} to {MIRRORS}, and its credentials to kubeops_registry_auth"
        raise Refusal(f"a mirror of {registry} cannot be carried over", problem, fix, rule="take_over.runtime")
    return entry if len(entry) > 1 else found["url"]
