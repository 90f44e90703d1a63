# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps and decisions of playbooks/take_over_cluster.yml."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import ip_address
from pathlib import Path
from typing import Any, TypedDict
from urllib.parse import urlsplit

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import leaves, merge, without
from ....module_utils._core.plan import Plan
from ....module_utils._etcd import access
from ....module_utils._kube.kubeconfig import is_loopback
from ....module_utils._kubeadm import by_hand
from ....module_utils._network.cni import calico_kubespray
from ....module_utils._network.load_balancer import kind
from ....module_utils._operations.take_over.model import BIN_DIR, KEPT
from ..._inventory import adoption, extra_vars, secret_text
from ..._inventory.cluster_nodes import cluster_nodes, node_names
from ..._inventory.kubespray import names as kubespray
from ..._inventory.schema import BY_NAME, CONTROL_PLANE, NODE_KUBELET, WORKERS
from ..._rules.installation import PACKAGES_BIN_DIR
from ..._run import local_balancers
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import PerHost
from ..._run.maintenance import API_SERVER, Disruption, DryRun, of_plan
from ..._run.step import SHOWN, Steps, on_demand, procedure
from ..._run.vault import Vault
from ..charts import cilium
from ..create import control_plane, kubelet_unit, kubernetes_packages, kubespray_units, pod_network_manifest
from ..create.cluster import manifest_source
from ..windows.linux_only import windows_workers
from . import carried, carried_endpoint, etcd_hosts, inventory_update, without_vault
from .carried_network import Manifest

ROLE = "take_over_cluster"
PAGE = "docs/coming_from_kubespray.md"
NODE_PARTS = ("timer", "kubelet", "binaries", "proxy")
CONTROL_PLANE_PARTS = ("etcd_files", "etcd", "api_server")
CLUSTER_PARTS = ("clients", "dns")
# The take-over replaces these. Kubespray gives each node its own values.
ETCD_CLIENT = ("etcd-servers", "etcd-cafile", "etcd-certfile", "etcd-keyfile")
PAIR = 2
OUTAGE = {
    "change": "stop the API up to three times, for up to 20 s each",
    "reason": "this is the only control plane node; pods keep running",
}
# The group of hosts whose containerd or kubelet has settings that the others lack.
OWN_SETTINGS = "own_node_settings"
# The variables that carried.py may read or set.
VARIABLES = (*BY_NAME, *carried.ROLE_DEFAULTS, *carried.ETCD_VARIABLES)


class Decided(TypedDict):
    """variables: the inventory's new ones. facts: by host, those that put them into effect.

    etcd_hosts: those that the group etcd lacks, or that lack variables, with these. own_settings: the same for
    OWN_SETTINGS.
    """

    variables: dict[str, Any]
    edits: str
    facts: dict[str, dict[str, Any]]
    etcd_hosts: dict[str, dict[str, Any]]
    own_settings: dict[str, dict[str, Any]]
    old_endpoints: list[str]
    moves: bool
    runtimes: list[str]
    shown: list[str]


def _nodes(host: Host) -> list[str]:
    return unique(host.group(CONTROL_PLANE), host.group(WORKERS))


def _found(host: Host, read: PerHost) -> dict[str, Mapping[str, Any]]:
    return {name: read[name]["found"] for name in _nodes(host)}


def _machines(host: Host, read: PerHost) -> dict[str, Mapping[str, Any]]:
    return {name: read[name]["found"] for name in etcd_hosts.machines(host)}


def _refuse_first(problems: Iterator[tuple[Any, str, str]], rule: str) -> None:
    for failed, seen, fix in problems:
        if failed:
            raise Refusal("the cluster cannot be taken over", seen, f"{fix}; see {PAGE}", rule=rule)


def refuse_request(host: Host) -> None:
    """What the inventory and the node facts rule out."""
    _refuse_first(_request_problems(host), "take_over.request")
    _refuse_first(_variants(host), "take_over.variant")


def _request_problems(host: Host) -> Iterator[tuple[Any, str, str]]:
    theirs = host.group("etcd") and kubespray.control_planes(host["groups"])
    yield theirs, "this is Kubespray's inventory", "use the inventory that adopt_cluster wrote"
    absent = [name for name in etcd_hosts.machines(host) if name not in host["ansible_play_hosts"]]
    yield absent, f"the run leaves out {some(absent)}", "run it without --limit, and with every node up"
    others = [name for name in _nodes(host) if host.node_of(name)["kubernetes"]["state"] != "complete"]
    yield others, f"not a working node: {some(others)}", "repair it, or add it to the inventory after the take-over"
    bare = [name for name in _nodes(host) if host.hostvars[name].get("kubeops_package_source") == "preinstalled"]
    seen = f"kubeops_package_source is preinstalled for {some(bare)}, so nodes could not be added or upgraded"
    yield bare, seen, "set it to repository or bundle in the inventory"


def _variants(host: Host) -> Iterator[tuple[Any, str, str]]:
    keep = "keep managing it with the inventory as it is"
    yield windows_workers(host), "it has Windows workers", keep
    others = [name for name in _nodes(host) if (host.node_of(name)["runtime"] or {}).get("name") != "containerd"]
    yield others, f"the container runtime of {some(others)} is not containerd", keep
    events = "etcd-servers-overrides" in (host.get("kubeops_api_server_extra_args") or {})
    yield events, "it has a separate etcd for Events", keep
    systems = {name: (host.node_of(name).get("os") or {}).get("pretty_name", "") for name in etcd_hosts.machines(host)}
    immutable = [name for name, system in systems.items() if "CoreOS" in system or "Flatcar" in system]
    yield immutable, f"the operating system of {some(immutable)} cannot install packages", keep
    port = int(host.setting("kubeops_api_port"))
    proxied = {name: host.node_of(name)["kubernetes"].get("server") or "" for name in _behind_nginx(host)}
    elsewhere = [name for name, url in proxied.items() if is_loopback(url) and urlsplit(url).port != port]
    fix = "run Kubespray without loadbalancer_apiserver_port first"
    yield elsewhere, f"the proxy on {some(elsewhere)} does not listen on the API's port {port}", fix


def _behind_nginx(host: Host) -> list[str]:
    return [name for name in _nodes(host) if host.node_of(name).get("load_balancer") == kind.STATIC_POD]


def _cluster_problems(host: Host, found: Mapping[str, Mapping[str, Any]]) -> Iterator[tuple[Any, str, str]]:
    cluster = found[host.group(CONTROL_PLANE)[0]]["cluster"]
    yield not any(node["kubespray"] for node in found.values()), "Kubespray installed no node", "run create_cluster"
    unknown = sorted({*cluster["nodes"]} - set(node_names(_nodes(host), host.hostvars)))
    yield unknown, f"{some(unknown)} would lose the API", "add every node of the cluster to the inventory"
    yield cluster["calico_uses_etcd"], "Calico stores its data in etcd", "migrate it to the Kubernetes datastore first"
    patched = [name for name, node in found.items() if node["patches"] and node["kubelet"]]
    fix = "copy those in /etc/kubernetes/patches to the controller, and set kubeops_patches"
    yield patched and not host.get("kubeops_patches"), f"the kubeadm patches of {some(patched)} would be lost", fix
    started = [name for name in found if (host.node_of(name).get("installation") or {}).get("start_overridden")]
    yield started, f"a drop-in sets the kubelet's ExecStart on {some(started)}", "move its flags to kubelet.env"
    manual = "; ".join(manual_settings(host.live.get("manual") or {}, patched=bool(host.get("kubeops_patches"))))
    fix = "set kubeops_manual_settings to keep or drop. Anything but flags and volumes is kept only by kubeops_patches"
    yield manual, f"static pods were edited manually: {manual}", fix


def manual_settings(manual: Mapping[str, Mapping[str, Mapping[str, Any]]], *, patched: bool = False) -> list[str]:
    """Manual edits, apart from the API servers' way to etcd. patched: the plan checks what the patches keep."""

    def others(found: by_hand.Settings) -> by_hand.Settings:
        flags = {name: values for name, values in found.flags.items() if name not in ETCD_CLIENT}
        volumes = {name: volume for name, volume in found.volumes.items() if "etcd-certs" not in name}
        return by_hand.Settings(flags, volumes, () if patched else found.others)

    nodes = by_hand.read(manual).items()
    return by_hand.lines(
        {node: {name: others(values) for name, values in own.items() if others(values)} for node, own in nodes}
    )


def etcd_problems(
    addresses: Mapping[str, str], services: Mapping[str, Mapping[str, Any]], stacked: Sequence[str]
) -> Iterator[tuple[Any, str, str]]:
    """addresses: of the control planes. services: those with etcd.service. stacked: those with the static pod."""
    fix = "only an etcd with one member on each control plane node can be taken over"
    without = [name for name in addresses if name not in (*services, *stacked)]
    yield without, f"no etcd member runs on {some(without)}", fix
    hosts = {access.url(address, access.PEER_PORT): name for name, address in addresses.items()}
    for found in list(services.values())[:1]:
        members = {
            member["name"] or member["id"]: (hosts.get(member["peer_urls"][0]), member) for member in found["members"]
        }
        apart = [name for name, (host, _member) in members.items() if host is None]
        yield apart, f"the etcd members {some(apart)} are not at the address of a control plane node", fix
        pair = "add a third control plane node with Kubespray first"
        yield len(members) == PAIR, "etcd has two members, and has no quorum while one restarts", pair
        interrupted = [name for name, service in services.items() if service["interrupted"]]
        down = [name for name, (host, member) in members.items() if not member["healthy"] and host not in interrupted]
        yield down, f"the etcd members {some(down)} are not healthy", "repair them first"


def decide(host: Host, *, read: PerHost) -> Decided:
    """Refuse what is unsafe."""
    found, control_planes = _found(host, read), cluster_nodes(host.group(CONTROL_PLANE), host.hostvars)
    _refuse_first(_cluster_problems(host, found), "take_over.cluster")
    seen = _seen(host, found, [node[key] for node in control_planes for key in ("name", "address")])
    addresses = {node["host"]: node["address"] for node in control_planes}
    machines, group = _machines(host, read), etcd_hosts.Layout({}, {})
    if etcd_hosts.is_stacked(host, machines):
        _refuse_first(etcd_problems(addresses, seen.part("etcd"), list(seen.part("stacked"))), "take_over.etcd")
    else:
        group = etcd_hosts.layout(host, machines)
        seen = replace(seen, found={name: {**own, "etcd": None} for name, own in found.items()})
    values = {**carried.variables(seen), **group.shared}
    _refuse_first(_variable_problems(host, seen, values), "take_over.inventory")
    edits = inventory_update.instructions(values, seen.given)
    _refuse_encrypted(host, values, edits)
    of_hosts = _of_hosts(host, seen)
    for own in (*group.hosts.values(), *of_hosts.values()):
        _refuse_first(_credentials(own), "take_over.inventory")
        _refuse_encrypted(host, own, inventory_update.instructions(own, seen.given))
    shared = {name: value for name, value in values.items() if name != carried.OVERRIDES}
    port, endpoint = host.setting("kubeops_api_port"), values.get("kubeops_endpoint", host.get("kubeops_endpoint"))
    return {
        "variables": values,
        "edits": edits,
        "facts": {
            name: {
                **(shared if name in seen.own_overrides else values),
                **group.hosts.get(name, {}),
                **of_hosts.get(name, {}),
            }
            for name in machines
        },
        "own_settings": of_hosts,
        "etcd_hosts": {name: own for name, own in group.hosts.items() if own or name not in host.group("etcd")},
        "old_endpoints": carried_endpoint.old(seen.cluster["endpoint"], int(port), endpoint),
        "moves": seen.cluster["endpoint"] != endpoint or bool(_behind_nginx(host)),
        "runtimes": list(seen.part("runtime")),
        "shown": [*group.notes, *carried.notes(seen)],
    }


def _refuse_encrypted(host: Host, values: Mapping[str, Any], edits: str) -> None:
    """The new values include the current ones, so they must be in no file and in no task result."""
    vault, first = Vault(host), host.group(CONTROL_PLANE)[0]
    encrypted = [name for name in values if name in vault]
    # The nodes' files can have the value of another variable.
    secrets = vault.texts(first, VARIABLES) if values else set()
    encrypted += [
        name for name in values if name not in encrypted and without_vault.is_secret(name, values[name], secrets)
    ]
    if encrypted:
        reason = f"{some(encrypted)} has values from Ansible Vault"
        raise inventory_update.refusal("the inventory", reason, secret_text.hidden(edits, secrets))


def _of_hosts(host: Host, seen: carried.Seen) -> dict[str, dict[str, Any]]:
    """The variables in which hosts differ. Raises Refusal if one has a value that would take precedence."""
    found: dict[str, dict[str, Any]] = {
        name: {carried.OVERRIDES: own} for name, own in carried.own_overrides(seen).items()
    }
    for name, fields in carried.own_reservations(seen).items():
        given = host.hostvars[name].get(NODE_KUBELET)
        lacking = without(fields, leaves(given or {}))
        if lacking and given is not None:
            edits = inventory_update.instructions({NODE_KUBELET: merge(given, lacking)}, {NODE_KUBELET: given})
            raise inventory_update.refusal("the inventory", f"{name} already has {NODE_KUBELET}", edits, name)
        if lacking:
            found.setdefault(name, {})[NODE_KUBELET] = lacking
    return found


def _seen(host: Host, found: Mapping[str, Mapping[str, Any]], own_names: Sequence[str]) -> carried.Seen:
    first = host.group(CONTROL_PLANE)[0]
    given = {name: host.hostvars[first][name] for name in VARIABLES if name in host.hostvars[first]}
    overrides = {name: host.hostvars[name].get(carried.OVERRIDES) or {} for name in found}
    own = {name: value for name, value in overrides.items() if value != overrides[first]}
    cluster = found[first]["cluster"]
    calico = _calico(host) if cluster["calico"] else Manifest()
    listed = (entry["address"] for name in host.group(CONTROL_PLANE) for entry in host.node_of(name)["addresses"] or ())
    public = any(ip_address(address).is_global for address in listed if address not in own_names)
    return carried.Seen(found, cluster, given, own, own_names, calico, public, bool(_behind_nginx(host)))


def _calico(host: Host) -> Manifest:
    source, digest = manifest_source(host, "calico")
    try:
        content = pod_network_manifest.load(source, digest, Path(host["kubeops_bundle"]).expanduser())
        image = calico_kubespray.node_image(pod_network_manifest.parse(content, source))
    except KubeopsError as error:
        return Manifest(problem=error.what)
    return Manifest(image, "" if image else f"the manifest {source} has no calico-node")


def _variable_problems(host: Host, seen: carried.Seen, values: Mapping[str, Any]) -> Iterator[tuple[Any, str, str]]:
    """The new values are written for all hosts, where a host's own value would take precedence."""
    for name in (variable for variable in values if variable != carried.OVERRIDES):
        own = [node for node in _nodes(host) if host.hostvars[node].get(name) != seen.given.get(name)]
        yield own, f"{name} must change, but {some(own)} has its own value", "set it only for all hosts"
    yield from _credentials(values)


def _credentials(values: Mapping[str, Any]) -> Iterator[tuple[Any, str, str]]:
    secret = [name for name, value in values.items() if adoption.holds_secret(value)]
    yield secret, f"{some(secret)} would contain credentials", "add that setting to the variable, in Ansible Vault"


def inventory(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, decided: Decided) -> dict[str, Any]:
    """Write the new variables, so that an interrupted run and all later ones have them."""
    first = host.hostvars[host.group(CONTROL_PLANE)[0]]
    directory, source = (str(first.get(name) or "") for name in ("inventory_dir", "inventory_file"))
    values, edits = decided["variables"], decided["edits"]
    # The groups come first. Once all hosts have a value, a repeated run no longer sees that a host's differs. And
    # without the group etcd, an empty kubeops_external_etcd would mean stacked etcd.
    plans = (
        inventory_update.add_group(source, "etcd", decided["etcd_hosts"], check=nodes.check_mode),
        inventory_update.add_group(source, OWN_SETTINGS, decided["own_settings"], check=nodes.check_mode),
        inventory_update.update(directory, values, edits, extra_vars.current(), check=nodes.check_mode),
    )
    steps, diffs = (step for part in plans for step in part.steps), (diff for part in plans for diff in part.diffs)
    result = Plan(tuple(steps), diffs=tuple(diffs)).as_result()
    return {key: result[key] for key in ("changed", "plan", "diff")}


def observation(host: Host) -> dict[str, Any]:
    """Options of the module take_over that read Kubespray's settings."""
    return {"service_subnet": host.setting("kubeops_service_subnet")} if host.name in host.group(CONTROL_PLANE) else {}


def kubelet(host: Host) -> dict[str, Any]:
    """kubeadm's unit, for Kubespray's binary, and the drop-ins for its reserved cgroups."""
    return {"unit_files": {**kubelet_unit.files(BIN_DIR), **kubespray_units.cgroup_files(host)}}


def binaries(host: Host) -> dict[str, Any]:
    """Where the package source installs them."""
    from_bundle = host.setting("kubeops_package_source") == "bundle"
    return {"bin_dir": (from_bundle and host.get("kubernetes_packages_bin_dir")) or PACKAGES_BIN_DIR}


def images(host: Host) -> dict[str, Any] | None:
    """Options of bundle_install; None without a bundle."""
    bundle = kubernetes_packages.bundle(host)
    return {**bundle, "kinds": ["image"]} if bundle else None


def part_options(host: Host, parts: Sequence[str], old_endpoints: Sequence[str]) -> dict[str, Any]:
    """Options of the module take_over."""
    return {
        "parts": list(parts),
        "endpoint": host["kubeops_endpoint"],
        "old_endpoints": list(old_endpoints),
        "api_port": host.setting("kubeops_api_port"),
        **kubelet(host),
        **binaries(host),
        **({} if {*parts} <= {*NODE_PARTS} else control_plane.documents(host)),
    }


def everything(host: Host, *, old_endpoints: Sequence[str]) -> dict[str, Any]:
    """All parts of a host, for the plan. One control plane node also plans those of the cluster."""
    control_planes = host.group(CONTROL_PLANE)
    own = CONTROL_PLANE_PARTS if host.name in control_planes else ()
    shared = CLUSTER_PARTS if host.name == control_planes[0] else ()
    options = part_options(host, (*NODE_PARTS, *own, *shared), old_endpoints)
    if host.name in host.group("etcd"):
        of_node = options["parts"] if host.name in _nodes(host) else ()
        options["parts"] = [*of_node, *etcd_hosts.preparation(host)["parts"], "etcd_remains"]
    if not own:
        return options
    return {
        **options,
        "manual": host.live.get("manual") or {},
        "accept_losses": host.accepts_losses,
        "patch_files": control_plane.patches(host),
        "helm_release": cilium.without_cluster(host).name if cilium.from_chart(host) else "",
    }


def due(host: Host, *, decided: Decided, read: PerHost, parts: PerHost) -> dict[str, Any]:
    """The hosts for the plays that act; none if nothing is left. An etcd member that is down comes first."""
    found = _found(host, read)
    planned = decided["etcd_hosts"] or any(parts[name].get("plan") for name in etcd_hosts.machines(host))
    if not (planned or decided["moves"] or decided["runtimes"] or decided["variables"]):
        return {"hosts": [], "changes": []}
    last = {"change": "run create_cluster", "reason": "as the last step, it applies the inventory and verifies"}
    outages = [{"stage": ROLE, "host": name, **OUTAGE} for name in host.group(CONTROL_PLANE)]
    return {
        "hosts": sorted(found, key=lambda name: not (found[name].get("etcd") or {}).get("interrupted")),
        "changes": [
            *(outages if len(outages) == 1 else ()),
            *({"stage": "cluster_verify", "host": name, **last} for name in found),
        ],
    }


def backup(host: Host, *, read: PerHost) -> dict[str, Any]:
    """If a host still has the service, the backup is taken there, with Kubespray's client certificate and binaries."""
    for name, found in _machines(host, read).items():
        if service := found.get("etcd"):
            urls = [url for member in service["members"] for url in member["client_urls"]]
            client = {file: service["client"][file] for file in ("ca_file", "cert_file", "key_file")}
            return {"hosts": [name], "connection": {"endpoints": urls, **client}}
    return {"hosts": (host.group("etcd") or host.group(CONTROL_PLANE))[:1], "connection": {}}


def member_disruption(_host: Host, dry_run: DryRun) -> Disruption | None:
    """The guard knows only members in static pods, so the module checks etcd's quorum itself."""
    return Disruption([API_SERVER]) if any(step["action"] == "replace" for step in dry_run()["plan"]) else None


def summary(host: Host) -> dict[str, Any]:
    """What the operator has to do."""
    addresses = [node["address"] for node in cluster_nodes(host.group(CONTROL_PLANE), host.hostvars)]
    lines = [
        f"The cluster has been taken over. Do not run Kubespray against it again. Its files are in {KEPT}.",
        "Commit the inventory's new variables.",
    ]
    direct = (
        f"A kubeconfig that names one of {some(addresses)}, such as /root/.kube/config, still depends on that node."
    )
    return {SHOWN: [*lines, direct] if len(addresses) > 1 and local_balancers.in_use(host) else lines}


def etcd_member(host: Host, *, old_endpoints: Sequence[str]) -> dict[str, Any]:
    """Replace the etcd service with a static pod."""
    return part_options(host, ["etcd"], old_endpoints)


def api_server(host: Host, *, old_endpoints: Sequence[str]) -> dict[str, Any]:
    """Point the API server at that pod."""
    return part_options(host, ["api_server"], old_endpoints)


STEPS: Steps = {
    "take_over_inventory": procedure(ROLE, inventory),
    "take_over_etcd": on_demand(ROLE, "take_over", etcd_member, disrupts=member_disruption),
    "take_over_api_server": on_demand(
        ROLE, "take_over", api_server, disrupts=lambda _host, dry_run: of_plan(dry_run())
    ),
}
