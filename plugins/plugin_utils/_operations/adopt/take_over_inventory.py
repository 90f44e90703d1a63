# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides the variables that a take-over adds to the inventory, and writes them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from ipaddress import ip_address
from pathlib import Path
from typing import Any, TypedDict

from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import leaves, merge, without
from ....module_utils._core.plan import Plan
from ....module_utils._network.cni import calico_kubespray
from ..._inventory import adoption, extra_vars, secret_text
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.schema import BY_NAME, CONTROL_PLANE, NODE_KUBELET
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host
from ..._run.inputs import PerHost
from ..._run.vault import Vault
from ..create import pod_network_manifest
from ..create.cluster import manifest_source
from . import (
    carried,
    carried_endpoint,
    carried_etcd,
    carried_kubelet,
    carried_model,
    carried_patches,
    carried_runtime,
    etcd_hosts,
    inventory_files,
    inventory_update,
    without_vault,
)
from .carried_network import Manifest
from .take_over_hosts import behind_nginx, linux_nodes, of_machines, of_nodes
from .take_over_refusals import cluster_problems, etcd_problems, manual_problems, refuse_first

# The group of hosts whose containerd or kubelet has settings that the others lack.
OWN_SETTINGS = "own_node_settings"
# The variables that carried.py may read or set.
VARIABLES = (*BY_NAME, *carried_model.ROLE_DEFAULTS, *carried_etcd.ETCD_VARIABLES)


class Decided(TypedDict):
    """variables: the inventory's new ones. facts: by host, those that put them into effect.

    etcd_hosts: those that the group etcd lacks, or that lack variables, with these. own_settings: the same for
    OWN_SETTINGS. patches: the texts of new kubeadm patches, by file name.
    """

    variables: dict[str, Any]
    edits: str
    facts: dict[str, dict[str, Any]]
    etcd_hosts: dict[str, dict[str, Any]]
    own_settings: dict[str, dict[str, Any]]
    patches: dict[str, str]
    old_endpoints: list[str]
    moves: bool
    runtimes: list[str]
    shown: list[str]


def decide(host: Host, *, read: PerHost) -> Decided:
    """Refuse what is unsafe."""
    found, control_planes = of_nodes(host, read), cluster_nodes(host.group(CONTROL_PLANE), host.hostvars)
    refuse_first(cluster_problems(host, found), "take_over.cluster")
    seen = _seen(host, found, [node[key] for node in control_planes for key in ("name", "address")])
    addresses = {node["host"]: node["address"] for node in control_planes}
    machines, group = of_machines(host, read), etcd_hosts.Layout({}, {})
    if etcd_hosts.is_stacked(host, machines):
        refuse_first(etcd_problems(addresses, seen.part("etcd"), list(seen.part("stacked"))), "take_over.etcd")
    else:
        group = etcd_hosts.layout(host, machines)
        seen = replace(seen, found={name: {**own, "etcd": None} for name, own in found.items()})
    values = {**carried.variables(seen), **group.shared}
    patches = carried_patches.wanted(seen, Vault(host).texts(host.group(CONTROL_PLANE)[0], VARIABLES))
    if not (patches or host.get(carried_patches.VARIABLE)):  # otherwise the plan checks what the patches keep
        refuse_first(manual_problems(host), "take_over.cluster")
    variables = {**values, **({carried_patches.VARIABLE: inventory_files.PATCHES_VALUE} if patches else {})}
    refuse_first(_variable_problems(host, seen, variables), "take_over.inventory")
    edits = inventory_update.instructions(variables, seen.given)
    edits += f"# Copy {', '.join(patches)} from a control plane node to that directory.\n" if patches else ""
    _refuse_encrypted(host, values, edits)
    of_hosts = _of_hosts(host, seen)
    for own in (*group.hosts.values(), *of_hosts.values()):
        refuse_first(_credentials(own), "take_over.inventory")
        _refuse_encrypted(host, own, inventory_update.instructions(own, seen.given))
    shared = {name: value for name, value in values.items() if name != carried_model.OVERRIDES}
    staged = {f"__{carried_patches.VARIABLE}": carried_patches.staged(patches)} if patches else {}
    port, endpoint = host.setting("kubeops_api_port"), values.get("kubeops_endpoint", host.get("kubeops_endpoint"))
    return {
        "variables": variables,
        "patches": patches,
        "edits": edits,
        "facts": {
            name: {
                **(shared if name in seen.own_overrides else values),
                **group.hosts.get(name, {}),
                **of_hosts.get(name, {}),
                **staged,
            }
            for name in machines
        },
        "own_settings": of_hosts,
        "etcd_hosts": {name: own for name, own in group.hosts.items() if own or name not in host.group("etcd")},
        "old_endpoints": carried_endpoint.old(seen.cluster["endpoint"], int(port), endpoint),
        "moves": seen.cluster["endpoint"] != endpoint or bool(behind_nginx(host)),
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


def _of_hosts(host: Host, seen: carried_model.Seen) -> dict[str, dict[str, Any]]:
    """The variables in which hosts differ. Raises Refusal if one has a value that would take precedence."""
    found: dict[str, dict[str, Any]] = {
        name: {carried_model.OVERRIDES: own} for name, own in carried_runtime.own_overrides(seen).items()
    }
    for name, fields in carried_kubelet.own_reservations(seen).items():
        given = host.hostvars[name].get(NODE_KUBELET)
        lacking = without(fields, leaves(given or {}))
        if lacking and given is not None:
            edits = inventory_update.instructions({NODE_KUBELET: merge(given, lacking)}, {NODE_KUBELET: given})
            raise inventory_update.refusal("the inventory", f"{name} already has {NODE_KUBELET}", edits, name)
        if lacking:
            found.setdefault(name, {})[NODE_KUBELET] = lacking
    return found


def _seen(host: Host, found: Mapping[str, Mapping[str, Any]], own_names: Sequence[str]) -> carried_model.Seen:
    first = host.group(CONTROL_PLANE)[0]
    given = {name: host.hostvars[first][name] for name in VARIABLES if name in host.hostvars[first]}
    overrides = {name: host.hostvars[name].get(carried_model.OVERRIDES) or {} for name in found}
    own = {name: value for name, value in overrides.items() if value != overrides[first]}
    cluster = found[first]["cluster"]
    calico = _calico(host) if cluster["calico"] else Manifest()
    listed = (entry["address"] for name in host.group(CONTROL_PLANE) for entry in host.node_of(name)["addresses"] or ())
    public = any(ip_address(address).is_global for address in listed if address not in own_names)
    return carried_model.Seen(found, cluster, given, own, own_names, calico, public, bool(behind_nginx(host)))


def _calico(host: Host) -> Manifest:
    source, digest = manifest_source(host, "calico")
    try:
        content = pod_network_manifest.load(source, digest, Path(host["kubeops_bundle"]).expanduser())
        image = calico_kubespray.node_image(pod_network_manifest.parse(content, source))
    except KubeopsError as error:
        return Manifest(problem=error.what)
    return Manifest(image, "" if image else f"the manifest {source} has no calico-node")


def _variable_problems(
    host: Host, seen: carried_model.Seen, values: Mapping[str, Any]
) -> Iterator[tuple[Any, str, str]]:
    """The new values are written for all hosts, where a host's own value would take precedence."""
    for name in (variable for variable in values if variable != carried_model.OVERRIDES):
        own = [node for node in linux_nodes(host) if host.hostvars[node].get(name) != seen.given.get(name)]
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
        carried_patches.write(directory, decided["patches"], check=nodes.check_mode),
        inventory_update.update(directory, values, edits, extra_vars.current(), check=nodes.check_mode),
    )
    steps, diffs = (step for part in plans for step in part.steps), (diff for part in plans for diff in part.diffs)
    result = Plan(tuple(steps), diffs=tuple(diffs)).as_result()
    return {key: result[key] for key in ("changed", "plan", "diff")}
