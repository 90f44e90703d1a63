# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight rules about single nodes (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import reduce
from ipaddress import ip_interface
from typing import TYPE_CHECKING

from ....module_utils._core import paths
from ....module_utils._core.finding import ERROR, WARNING, Finding, shown
from ....module_utils._core.ip import as_address
from ....module_utils._etcd import access
from ....module_utils._host.hardening import profiles
from ....module_utils._kubeadm import made_with
from ....module_utils._kubeadm.state import ABSENT, COMPLETE, PARTIAL, WAY_OUT, goes_on, was_member, works
from ....module_utils._version.version import KubeVersion
from ..._inventory import suggestions
from ..._inventory.model import Inventory, Network, as_int, overlap, parse_endpoint
from ..inventory.rules_network import ALL_SUBNETS
from ..inventory.rules_version import bundle_architectures, wanted
from . import rules_kernel, rules_local_balancer, rules_runtime
from .model import Observed, Thresholds, section

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Listener, MarkerData

# The kubelet's defaults: https://kubernetes.io/docs/concepts/scheduling-eviction/node-pressure-eviction/
EVICTION_PERCENT = {paths.KUBELET: 10, "/var/lib/containerd": 15}
# As in docs/support.md. preflight_tested_os adds the user's own.
TESTED_OS = ("debian 12", "debian 13")
# Process names as the kernel has them, cut to 15 characters.
KUBERNETES_PROCESSES = (
    "kube-apiserver",
    "kube-controller",
    "kube-scheduler",
    "kubelet",
    "etcd",
    "haproxy",
    "kube-proxy",
)
# https://kubernetes.io/docs/reference/networking/ports-and-protocols/
CONTROL_PLANE_PORTS = (10257, 10259)
KUBELET_PORT = 10250
# For each immutable setting, the variables and keys that _wanted prefers to it.
_CLUSTER = ("kubeops_kubeadm_extra", "ClusterConfiguration")
OVERRIDES: Mapping[str, tuple[tuple[str, ...], ...]] = {
    "kubeops_service_subnet": ((*_CLUSTER, "networking", "serviceSubnet"),),
    "kubeops_pod_subnet": (
        (*_CLUSTER, "networking", "podSubnet"),
        ("kubeops_controller_manager_extra_args", "cluster-cidr"),
    ),
    "kubeops_dns_domain": ((*_CLUSTER, "networking", "dnsDomain"),),
    "kubeops_endpoint": ((*_CLUSTER, "controlPlaneEndpoint"),),
    "kubeops_cgroup_driver": (("kubeops_kubelet_config", "cgroupDriver"),),
}
TRUE = ("true", "yes", "on", "1")


def cpus_and_memory(observed: Observed, limits: Thresholds) -> Iterator[Finding]:
    """kubeadm's minimum for control planes, and a lower one for workers."""
    for host, facts in observed.nodes():
        role = "control plane" if observed.is_control_plane(host) else "worker"
        prefix = role.replace(" ", "_")
        for has, variable, rule, unit in (
            (facts.get("cpu_count"), f"{prefix}_cpus", "cpus", "CPUs"),
            (facts.get("memory_mib"), f"{prefix}_memory_mib", "memory", "MiB of memory"),
        ):
            least = getattr(limits, variable)
            if has is not None and has < least:
                yield Finding(
                    f"node.{rule}",
                    ERROR,
                    f"a {role} needs {least} {unit}, and the node has {has}",
                    f"add resources to the node, or lower preflight_{variable}",
                    hosts=(host,),
                    variable=f"preflight_{variable}",
                    value=str(least),
                )


def own_address(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The node IP is assigned to the host. A load balancer needs one only for keepalived."""
    for host, facts in observed.machines():
        if observed.only_balances(host) and not observed.inventory.value("kubeops_vip"):
            continue
        present = [entry["address"] for entry in facts.get("addresses") or ()]
        for text in observed.inventory.node_ips(host):
            if present and as_address(text) not in [as_address(address) for address in present]:
                yield Finding(
                    "node.address",
                    ERROR,
                    f"the node IP {text} is not assigned to the host, which has {', '.join(present)}",
                    "set the host's kubeops_node_ip to one of its addresses",
                    hosts=(host,),
                    variable="kubeops_node_ip",
                    value=text,
                )


def node_networks(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Pods and services must not shadow a network that nodes are in."""
    hosts: dict[Network, list[str]] = {}
    for host, facts in observed.nodes():
        for entry in facts.get("addresses") or ():
            if entry["address"] in observed.inventory.node_ips(host):
                hosts.setdefault(ip_interface(f"{entry['address']}/{entry['prefix']}").network, []).append(host)
    for variable in ALL_SUBNETS:
        for subnet in observed.inventory.networks(variable):
            for network in (network for network in hosts if overlap(subnet, network)):
                fix = f"choose another subnet for {variable}"
                if not observed.cluster_exists:  # a running cluster cannot change its subnets
                    other = suggestions.other_subnet(observed.inventory, variable, subnet, list(hosts))
                    fix = f"choose another subnet: {other}"
                message = f"the subnet {subnet} overlaps with the node network {network}"
                yield Finding("node.network_overlap", ERROR, message, fix, tuple(hosts[network]), variable, str(subnet))


def vip_network(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """keepalived's address has to be in a network of the hosts that hold it."""
    vip = as_address(str(observed.inventory.value("kubeops_vip") or ""))
    if vip is None or observed.inventory.value("kubeops_load_balancer") != "haproxy":
        return
    for host in observed.inventory.load_balancers:
        entries = observed.facts.get(host, {}).get("addresses") or ()
        networks = [ip_interface(f"{entry['address']}/{entry['prefix']}").network for entry in entries]
        if networks and not any(vip in network for network in networks):
            yield Finding(
                "node.vip_network",
                ERROR,
                f"the virtual address is outside the host's subnets ({', '.join(map(str, networks))})",
                "set kubeops_vip to a free address in the subnet of the load balancers",
                hosts=(host,),
                variable="kubeops_vip",
                value=str(vip),
            )


def ports(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Ports are free, or in use by the expected component."""
    for host, facts in observed.machines():
        wanted_ports = needed_ports(observed, host)
        expected = KUBERNETES_PROCESSES if observed.state(host) != ABSENT else ()
        own = ("haproxy", "etcd") if host in observed.inventory.group("etcd") else ("haproxy",)
        seen = {}
        for entry in facts.get("listening") or ():
            user = wanted_ports.get(entry["port"])
            if entry["protocol"] == "tcp" and user and not _expected(entry, user, own, expected):
                seen[entry["port"]] = entry["process"] or "an unknown process"
        for port, process in seen.items():
            yield Finding(
                "node.port_taken",
                ERROR,
                f"{wanted_ports[port]} needs port {port}, which is in use by {process}",
                "stop that process, or move it to another port",
                hosts=(host,),
            )


def _expected(entry: Listener, user: str, users: tuple[str, ...], processes: tuple[str, ...]) -> bool:
    """haproxy and an external etcd start before Kubernetes, so they may be running from an earlier run."""
    if user in users and entry["process"] == user:
        return True
    return bool(processes) and entry["process"] in (None, *processes)


def needed_ports(observed: Observed, host: str) -> dict[int, str]:
    """TCP ports by number, with the component that will listen on each."""
    inventory = observed.inventory
    needed = dict.fromkeys(access.PORTS, "etcd") if host in inventory.group("etcd") else {}
    if host in inventory.nodes:
        needed[KUBELET_PORT] = "kubelet"
    if observed.is_control_plane(host):
        needed[as_int(inventory.value("kubeops_api_port"), 6443)] = "kube-apiserver"
        needed.update(zip(CONTROL_PLANE_PORTS, ("kube-controller-manager", "kube-scheduler")))
        if not inventory.external_etcd:
            needed.update(dict.fromkeys(access.PORTS, "etcd"))
    endpoint = parse_endpoint(str(inventory.value("kubeops_endpoint") or ""))
    if endpoint and inventory.balances(host):
        needed.setdefault(endpoint[1], "haproxy")
        needed.setdefault(inventory.monitor_port, "haproxy")
    if endpoint and rules_local_balancer.runs_on(observed, host):
        needed.setdefault(endpoint[1], "haproxy")
    return needed


def disk(observed: Observed, limits: Thresholds) -> Iterator[Finding]:
    """Enough free space to install. On a node that has joined, it is only a warning."""
    nodes = observed.inventory.nodes
    for host, facts in observed.machines():
        for path, least in limits.disk_free_mib.items():
            free = section(facts.get("disk") or {}, path).get("free_mib")
            needed = observed.keeps_etcd(host) if path == paths.ETCD_DATA else host in nodes
            if free is not None and free < least and needed:
                yield Finding(
                    "node.disk",
                    WARNING if observed.works(host) else ERROR,
                    f"{path} has {free} MiB of free disk space, but needs {least} MiB",
                    "free up disk space, or lower the minimum in preflight_disk_free_mib",
                    hosts=(host,),
                    variable="preflight_disk_free_mib",
                    value=f"{path}: {least}",
                )


def disk_pressure(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A kubelet below its eviction threshold admits no pods, although its node is Ready."""
    if "evictionHard" in (observed.inventory.value("kubeops_kubelet_config") or {}):
        return
    for host, facts in observed.nodes():
        for path, percent in EVICTION_PERCENT.items():
            space = section(facts.get("disk") or {}, path)
            if space.get("total_mib") and space["free_mib"] * 100 < space["total_mib"] * percent:
                yield Finding(
                    "node.disk_pressure",
                    WARNING if observed.state(host) == COMPLETE else ERROR,
                    f"{path} has {space['free_mib'] * 100 // space['total_mib']} % free disk space; "
                    f"below {percent} % the kubelet reports DiskPressure and admits no pods",
                    "free up disk space, or set evictionHard in kubeops_kubelet_config",
                    hosts=(host,),
                    variable="kubeops_kubelet_config",
                    value="no evictionHard",
                )


def clock(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A time service can be running and not have reached its servers."""
    for host, facts in observed.machines():
        time = facts.get("time") or {}
        # A system container has its machine's clock.
        if time.get("synchronized") is False and facts.get("container") is None:
            keeper = time.get("service")
            yield Finding(
                "node.clock",
                WARNING,
                f"the system clock is not synchronised ({keeper or 'no time service'} is running)",
                f"check that {keeper} reaches its time servers"
                if keeper
                else "set node_prep_time_sync: install, or install a time service yourself",
                hosts=(host,),
            )


def architecture(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The bundle has binaries for the node."""
    version, manifest = wanted(observed.inventory), observed.around.bundle
    if version is None or not isinstance(manifest, Mapping):
        return
    has = bundle_architectures(manifest, version)
    for host, facts in observed.machines():
        if observed.only_balances(host):
            continue
        if has and facts.get("arch") and facts["arch"] not in has:
            yield Finding(
                "node.architecture",
                ERROR,
                f"the bundle has Kubernetes {version} for {', '.join(has)}, but the node is {facts['arch']}",
                "add the architecture with build_bundle.yml",
                hosts=(host,),
                variable="kubeops_bundle",
                value=str(observed.inventory.value("kubeops_bundle")),
            )


def preinstalled(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Binaries that should be preinstalled are present."""
    for host, facts in observed.nodes():
        missing = [name for name in ("kubeadm", "kubelet") if name not in (facts.get("binaries") or {})]
        if missing and observed.inventory.value("kubeops_package_source", host) == "preinstalled":
            yield Finding(
                "node.preinstalled",
                ERROR,
                f"the package source is preinstalled, but the node lacks {' and '.join(missing)}",
                "install them, or set kubeops_package_source to repository or bundle for this host",
                hosts=(host,),
                variable="kubeops_package_source",
                value="preinstalled",
            )


def operating_system(observed: Observed, limits: Thresholds) -> Iterator[Finding]:
    """Warns about an untested operating system."""
    for host, facts in observed.nodes():
        system = facts.get("os") or {}
        names = {str(system.get("id")), f"{system.get('id')} {str(system.get('version_id')).split('.', 1)[0]}"}
        names.add(f"{system.get('id')} {system.get('version_id')}")
        if system and limits.tested_os and not names & {*TESTED_OS, *limits.tested_os}:
            yield Finding(
                "node.os",
                WARNING,
                f"{system.get('pretty_name') or system.get('id')} is not a tested operating system",
                "try it on a test node, then add it to preflight_tested_os",
                hosts=(host,),
            )


def unfinished(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A partly installed node is never reset without notice, nor while kubeadm is still running on it."""
    policy = str(observed.inventory.value("kubeops_on_partial"))
    name = str(observed.inventory.value("kubeops_cluster_name"))
    confirmed = str(observed.inventory.value("kubeops_confirm")) == name
    for host, _facts in observed.nodes():
        if observed.state(host) != PARTIAL:
            continue
        kubernetes = observed.kubernetes(host)
        markers = kubernetes.get("markers", {})
        evidence = "; ".join(map(str, kubernetes.get("evidence", ()))) or "no evidence given"
        if markers.get("running"):
            yield Finding(
                "node.busy",
                ERROR,
                evidence,
                "wait until that process has exited, then run the playbook again",
                hosts=(host,),
            )
            continue
        level, follows = _partial(markers, policy, confirmed)
        server = kubernetes.get("server")
        if was_member(markers) and server:
            follows += f"; its cluster is at {server} and has the CA {str(kubernetes.get('cluster_ca') or '')[:12]}"
        to_confirm = policy == "reset" and level == ERROR
        yield Finding(
            "node.partial",
            level,
            f"Kubernetes is only partly installed: {evidence}{follows}",
            f"{WAY_OUT}: -e kubeops_confirm={name}" if to_confirm else WAY_OUT,
            hosts=(host,),
            variable="kubeops_on_partial",
            value=policy,
        )


def _partial(markers: MarkerData, policy: str, confirmed: bool) -> tuple[str, str]:
    """Level, and what this run will do, as the modules that act decide it."""
    if policy == "fail":
        safe = goes_on(markers)
        return (WARNING, "; no data can be lost, so this run resumes the installation") if safe else (ERROR, "")
    if policy == "reset" and works(markers) and markers.get("unfinished") != "reset":
        return WARNING, "; the node is in service, so this run resumes the installation instead of resetting it"
    if policy == "reset" and was_member(markers) and not confirmed:
        return ERROR, "; the node was a cluster member, so resetting it requires confirmation"
    return WARNING, f"; this run will {policy} it"


def duplicate_manifests(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The kubelet runs the last of several manifests that describe one pod, such as a backup copy."""
    for host, _facts in observed.nodes():
        for pod in observed.kubernetes(host).get("duplicate_manifests") or ():
            yield Finding(
                "node.duplicate_manifests",
                ERROR,
                f"several manifests define the static pod {pod['pod']}: the kubelet runs {pod['runs']}, but changes go "
                f"to {', '.join(pod['others'])}",
                "keep the one with kubeadm's file name, and move the others out of /etc/kubernetes/manifests",
                hosts=(host,),
            )


def other_role(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """A node does not change its role by moving between groups."""
    for host, _facts in observed.nodes():
        has = observed.kubernetes(host).get("role")
        wants = "control_plane" if observed.is_control_plane(host) else "worker"
        if observed.state(host) == COMPLETE and has in ("control_plane", "worker") and has != wants:
            yield Finding(
                "node.role",
                ERROR,
                f"the node is a {has} in the cluster, but a {wants} in the inventory".replace("_", " "),
                "move the host to the other inventory group, or remove the node from the cluster first",
                hosts=(host,),
                variable="group",
                value="control_plane" if wants == "control_plane" else "workers",
            )


def other_cluster(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The kubelet's own kubeconfig says whose node it is.

    On control planes kubeadm points it to the API server next to it. A balancer of the node's own, as Kubespray's
    nginx-proxy, does not tell.
    """
    endpoint = observed.inventory.endpoint()
    if endpoint is None:
        return
    for host, _facts in observed.nodes():
        server = str(observed.kubernetes(host).get("server") or "")
        own = observed.inventory.node_ips(host) if observed.is_control_plane(host) else ()
        allowed = {endpoint[0], *own, "127.0.0.1", "localhost", "::1"}
        for name in observed.inventory.control_planes if observed.taking_over else ():
            allowed.update(observed.inventory.node_ips(name))
        if observed.state(host) == COMPLETE and server and _host(server) not in allowed:
            yield Finding(
                "node.other_cluster",
                ERROR,
                f"the node's kubelet uses the API server at {server}, which is not the inventory's endpoint",
                "correct kubeops_endpoint; to move a cluster to another endpoint, run the playbook move_endpoint; a "
                "node of another cluster must be removed from that cluster first",
                hosts=(host,),
                variable="kubeops_endpoint",
                value=f"{endpoint[0]}:{endpoint[1]}",
            )


def _host(server: str) -> str:
    found = parse_endpoint(server.split("://", 1)[-1].rstrip("/"))
    return found[0] if found else server


def running_version(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Only an upgrade changes the version of a joined node. For a worker, the kubelet's version counts."""
    version, running = wanted(observed.inventory), dict(_running_versions(observed))
    mixed = len(set(running.values())) > 1
    for host, runs in running.items():
        if version is not None and runs != version:
            what = "control plane" if observed.is_control_plane(host) else "worker"
            yield Finding(
                "node.version",
                ERROR,
                f"the {what} runs Kubernetes {runs}, not {version}, and this playbook does not upgrade",
                "the nodes run different versions: run upgrade_cluster first, or skip this node with --limit"
                if mixed
                else f"set kubeops_version to {runs}, or run upgrade_cluster first",
                hosts=(host,),
                variable="kubeops_version",
                value=shown(observed.inventory.value("kubeops_version")),
            )


def _running_versions(observed: Observed) -> Iterator[tuple[str, KubeVersion]]:
    for host, facts in observed.nodes():
        seen = section(facts.get("binaries") or {}, "kubelet")
        if observed.is_control_plane(host):
            seen = section(section(observed.kubernetes(host), "components"), "kube-apiserver")
        if observed.state(host) == COMPLETE and seen.get("version"):
            with suppress(ValueError):  # a custom image tag does not tell the version
                yield host, KubeVersion.parse(seen["version"])


def immutable_settings(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Settings that are fixed at creation. kubeadm_reconfigure checks them again, with patches and overlays."""
    for host, _facts in observed.nodes():
        live = section(observed.kubernetes(host), "made_with")
        if observed.state(host) != COMPLETE or not live:
            continue
        own = next((ip for ip in observed.inventory.node_ips(host) if as_address(ip)), "")
        wanted_here = replace(_wanted(observed.inventory), address=own)
        if live.get("encryption") == paths.ENCRYPTION and not observed.inventory.is_given(made_with.ENCRYPTION):
            wanted_here = replace(wanted_here, encryption=paths.ENCRYPTION)
        if observed.taking_over:
            wanted_here = replace(wanted_here, etcd="", endpoint="", cgroup_driver="")
        if observed.migrating:
            wanted_here = replace(wanted_here, pod_subnet=live.get("pod_subnet", ""), cgroup_driver="")
        for refused in made_with.refusals(wanted_here, made_with.MadeWith(**live)):
            override = _override(observed.inventory, refused.variable)
            yield Finding(
                "node.made_with",
                ERROR,
                refused.evidence,
                f"remove {override}, which takes precedence, and {refused.fix}" if override else refused.fix,
                hosts=(host,),
                variable=refused.variable,
                value=shown(observed.inventory.value(refused.variable) or ""),
            )


def _override(inventory: Inventory, variable: str) -> str:
    """The settings that would keep a change of the variable from having an effect."""
    return " and ".join(
        f"{key} from {name}"
        for name, *sections, key in OVERRIDES.get(variable, ())
        if key in reduce(section, sections, inventory.value(name) or {})
    )


def _wanted(inventory: Inventory) -> made_with.MadeWith:
    """From the variables, and the overlays that override them."""
    cluster = section(inventory.value("kubeops_kubeadm_extra"), "ClusterConfiguration")
    networking, flags = section(cluster, "networking"), inventory.value("kubeops_controller_manager_extra_args")
    own_encryption = (
        "encryption-provider-config" in inventory.value("kubeops_api_server_extra_args")
        or "apiServer" in cluster
        or inventory.value("kubeops_patches")
    )
    encrypted = made_with.ENCRYPTION in profiles.named(inventory.value(profiles.VARIABLE)).variables
    if inventory.is_given(made_with.ENCRYPTION):
        encrypted = str(inventory.value(made_with.ENCRYPTION)).lower() in TRUE
    etcd = made_with.EXTERNAL if inventory.external_etcd else made_with.STACKED
    return made_with.MadeWith(
        etcd="" if "external" in section(cluster, "etcd") else etcd,
        service_subnet=str(networking.get("serviceSubnet", inventory.value("kubeops_service_subnet"))),
        pod_subnet=str(flags.get("cluster-cidr", networking.get("podSubnet", inventory.value("kubeops_pod_subnet")))),
        dns_domain=str(networking.get("dnsDomain", inventory.value("kubeops_dns_domain"))),
        encryption="wanted" if encrypted or own_encryption else "",
        cgroup_driver=_cgroup_driver(inventory),
        endpoint=str(cluster.get("controlPlaneEndpoint", inventory.value("kubeops_endpoint")) or ""),
    )


def _cgroup_driver(inventory: Inventory) -> str:
    """As the inventory has it. Where it says nothing, the cluster keeps its own."""
    overlay = inventory.value("kubeops_kubelet_config") or {}
    given = [variables.get("kubeops_cgroup_driver") for variables in inventory.variables.values()]
    return str(overlay.get("cgroupDriver") or next(filter(None, given), ""))


RULES = (
    cpus_and_memory,
    *rules_kernel.RULES,
    own_address,
    node_networks,
    vip_network,
    ports,
    disk,
    disk_pressure,
    clock,
    architecture,
    preinstalled,
    operating_system,
    rules_runtime.runtime,
    rules_runtime.runtime_drop_ins,
    rules_runtime.runtime_packages,
    rules_runtime.runtime_binaries,
    unfinished,
    duplicate_manifests,
    other_role,
    other_cluster,
    running_version,
    immutable_settings,
)
