# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a snapshot fits the pod network that a migration has left on the machines (pure).

A restore keeps newer settings and Nodes, but it cannot keep the objects of another pod network or Calico's IP pools.
kube-controller-manager exits if a Node's pod CIDR is outside its subnet.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import yaml

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._health.verify.model import VERIFIED_NETWORK
from ....module_utils._kubeadm.upgrade_rollback import SOCKET_ANNOTATION
from ....module_utils._operations.migration.network_model import BRIDGE, CALICO, CILIUM, FLANNEL, LABEL, SUPPORTED
from ....module_utils._operations.migration.record import NODES
from ....module_utils._operations.rebuild import stored
from ....module_utils._operations.restored.installed import Installed
from ..._inventory.model import networks_or_none
from ..._rules.commands import Commands
from ..._rules.migration import Migration, of_records

Values = Mapping[bytes, bytes]
# By Node, as restored.nodes.network has it. Empty if no API server was responding.
Present = Mapping[str, Sequence[Any]]

RULE = "snapshot_migration"
OBJECTS = "To get its objects back without a restore, use restore_objects"
REBUILD = "To return to the old state, reset all nodes, put the old values in the inventory, and run rebuild_cluster"


def pod_networks(values: Values) -> list[str]:
    """Those that a migration knows. bridge has no objects, but its Nodes have passed a verification with it."""
    names = [key.rpartition(b"/")[2].decode() for key in values if key.startswith(stored.DAEMON_SETS)]
    tested = (node.annotations.get(VERIFIED_NETWORK, "").split() for node in stored.node_objects(values).values())
    found = [plugin for plugin in (FLANNEL, CALICO, CILIUM) if any(plugin in name for name in names)]
    return found or [BRIDGE] * any(words[:1] == [BRIDGE] for words in tested)


def check(values: Values, machines: Sequence[Installed], present: Present, commands: Commands) -> list[str]:
    """Raise Refusal, or return the lines for the plan. machines: the control plane nodes.

    Without a migration, nothing is refused: the snapshot may be what undoes the difference.
    """
    unfinished = of_records(machine["migration"] for machine in machines)
    if unfinished and (unfinished.network or unfinished.replaces_proxy):
        _refuse(
            list(_during(values, unfinished, present)),
            f"use a snapshot that was taken since the migration last changed a node. {OBJECTS}. If etcd has lost its "
            f"quorum, use rescue_etcd. A snapshot from before the migration fits after it has gone back; "
            f"{unfinished.advice(commands)}",
        )
    elif stored.MIGRATION in values:
        evidence = "the snapshot was taken in the middle of a migration of the pod network, which has ended"
        _refuse([evidence], f"use a snapshot from after it. {OBJECTS}")
    elif any(machine["migrated"] for machine in machines):
        _refuse(list(_after(values, machines, present)), f"use a newer snapshot. {OBJECTS}. {REBUILD}")
    if unfinished:
        return [
            f"A migration is unfinished ({unfinished.text}), so create_cluster has to wait. Run migrate_cluster right "
            "after the restore: pods may not work on the nodes that it has changed since the snapshot."
        ]
    return [*_pools(values, machines), *(() if present else _sockets(values, machines))]


def _refuse(evidence: Sequence[str], fix: str) -> None:
    if evidence:
        what = f"Refused by rule {RULE}: the snapshot does not fit the nodes' pod network; nothing was stopped"
        raise Refusal(what, "; ".join(evidence), fix, rule=RULE)


def _during(values: Values, unfinished: Migration, present: Present) -> Iterator[str]:
    """Without the present Nodes, those of the snapshot come back, and the migration changes them again."""
    mark = tuple(stored.text(values.get, (stored.MIGRATION, key)) for key in ("started", "phase"))
    encrypted = stored.MIGRATION in values and not any(mark)
    if unfinished.phase != NODES or not (encrypted or mark == (unfinished.started, NODES)):
        yield f"a migration is unfinished ({unfinished.text}), and the snapshot is not from its present phase"
    elif not (unfinished.network and unfinished.network.plugin == BRIDGE):
        nodes = stored.node_objects(values).items()
        known = ((name, node) for name, node in nodes if name in present and present[name][0])
        if changed := [name for name, node in known if list(present[name]) != [node.pod_cidrs, LABEL in node.labels]]:
            yield f"the migration ({unfinished.text}) has changed {some(changed)} since the snapshot"


def _after(values: Values, machines: Sequence[Installed], present: Present) -> Iterator[str]:
    plugin, subnet, old = _agreed(machines, "plugin"), _agreed(machines, "pod_subnet"), _stored_subnet(values)
    nodes = stored.node_objects(values)
    if (*pod_networks(values), plugin) in SUPPORTED:
        yield f"the snapshot has {pod_networks(values)[0]}, but the nodes have {plugin}"
    cidrs = [cidr for node in nodes.values() for cidr in node.pod_cidrs]
    if any(_is_outside(cidr, subnet) for cidr in (*cidrs, *(old.split(",") if plugin == CALICO else ()))):
        yield f"the snapshot has the pod subnet {old or some(cidrs)}, but the nodes have {subnet}"
    # A restore replaces the Nodes if it knows them. By then, flannel would have read the old ones.
    elif machines and not (plugin == BRIDGE and present):
        sizes = [(_sizes(machine["pod_cidrs"]), _sizes(_cidrs(nodes, machine["name"]))) for machine in machines]
        if all(own and then and not {*own} <= {*then} for own, then in sizes):
            yield f"the snapshot has pod CIDRs of /{sizes[0][1][0]}, but the nodes have /{sizes[0][0][0]}"


def _agreed(machines: Sequence[Mapping[str, Any]], name: str) -> str:
    found = {machine[name] for machine in machines if machine[name]}
    return found.pop() if len(found) == 1 else ""


def _stored_subnet(values: Values) -> str:
    try:
        return str(yaml.safe_load(stored.text(values.get, stored.CLUSTER))["networking"]["podSubnet"] or "")
    except (yaml.YAMLError, LookupError, TypeError):  # a backup must be restorable without a valid ConfigMap
        return ""


def _is_outside(cidr: str, subnets: str) -> bool:
    """False for an IP family that the subnets lack."""
    return any(
        not (own.prefixlen >= subnet.prefixlen and own.network_address in subnet)
        for own in networks_or_none(cidr)
        for subnet in networks_or_none(subnets)
        if own.version == subnet.version
    )


def _cidrs(nodes: Mapping[str, stored.Node], name: str) -> list[str]:
    return nodes[name].pod_cidrs if name in nodes else []


def _sizes(cidrs: Sequence[str]) -> list[int]:
    return sorted(int(size) for cidr in cidrs if (size := cidr.partition("/")[2]).isdigit())


def _pools(values: Values, machines: Sequence[Installed]) -> Iterator[str]:
    old, subnet = _stored_subnet(values), _agreed(machines, "pod_subnet")
    if _agreed(machines, "plugin") == CALICO and any(_is_outside(cidr, old) for cidr in subnet.split(",")):
        yield f"WARNING: Calico's IP pools come from the snapshot. Add those for {subnet} outside {old} again."


def _sockets(values: Values, machines: Sequence[Installed]) -> Iterator[str]:
    """kubeadm reads the annotation up to 1.33. Only the present Nodes tell which workers have changed too."""
    nodes = stored.node_objects(values)
    for machine in (candidate for candidate in machines if candidate["name"] in nodes):
        old = nodes[machine["name"]].annotations.get(SOCKET_ANNOTATION, "")
        if old and machine["socket"] and old.rpartition("/")[2] != machine["socket"].rpartition("/")[2]:
            yield (
                f"WARNING: the snapshot's Nodes name the old container runtime. Before the next upgrade, run for each "
                f"migrated one: kubectl annotate --overwrite node NAME {SOCKET_ANNOTATION}=unix://{machine['socket']}"
            )
            return
