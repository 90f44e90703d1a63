# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The order and the batch sizes of the nodes in one upgrade step."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Union

from ....module_utils._core.finding import some
from .zone_batches import Simulation

if TYPE_CHECKING:
    from ....module_utils._version.upgrade_path import HopData
    from ..._rules.upgrade.result import Group, Order

Size = Union[int, str]
# Divides hosts into batches of a size: a number, AUTO or GRADUAL.
Cut = Callable[[Sequence[str], Size], list[list[str]]]
AUTO = "auto"
# AUTO after one canary, for at most one in SHARE workers.
GRADUAL, SHARE = "gradual", 10
SHOWN_BATCHES = 15
GROUP = ("name", "hosts", "at_once")


def upgrade_order(
    hop: HopData,
    nodes: Iterable[Mapping[str, Any]],
    control_planes: Sequence[str],
    at_once: Size = 1,
    max_unavailable: Size = 0,
    canary: int = 0,
    groups: Iterable[Mapping[str, Any]] = (),
    capacity: Mapping[str, Any] | None = None,
    down: int = 0,
    single: Collection[str] = (),
) -> Order:
    """The hosts of one step of the upgrade path: control plane nodes one at a time, and workers in batches.

    A batch never mixes groups, or canaries with other workers. Raises ValueError for an invalid size or group.
    capacity: without it, GRADUAL means one at a time. down: workers that count as unavailable all the time.
    single: workers that get a batch of their own.
    """
    hosts = {str(node["name"]): str(node["host"]) for node in nodes}
    kubelets = [hosts[name] for name in hop["kubelets"] if name in hosts]
    workers = [host for host in kubelets if host not in control_planes]
    due = [hosts[name] for name in hop["control_planes"] if name in hosts]
    alone = [host for host in kubelets if host in control_planes]
    total = sum(host not in control_planes for host in hosts.values())
    most = bound(max_unavailable, total + down)
    if workers and 0 < most <= down:
        raise ValueError(f"upgrade_cluster_max_unavailable is {max_unavailable}, and {down} worker(s) are down already")
    room = most - down if most else len(workers)
    share = total // SHARE if capacity else 1
    names = {host: name for name, host in hosts.items()}
    simulation = Simulation(capacity) if capacity else None

    def cut(members: Sequence[str], length: Size) -> list[list[str]]:
        found = _batches([names[host] for host in members if host not in single], length, room, share, simulation)
        found += _batches([names[host] for host in members if host in single], 1, room, share, simulation)
        return [[hosts[name] for name in batch] for batch in found]

    chosen = paced(groups)
    canary = max(canary, int(share > 1 and GRADUAL in sizes(at_once, chosen)))
    first = cut(alone, 1)
    parts = list(_parts(workers, chosen, at_once, canary, cut))
    batches = [batch for part in parts for batch in part["batches"]]
    order: Order = {
        "control_planes": [host for host in hosts.values() if host in control_planes and host not in due] + due,
        "kubelets": alone,
        "batches": batches,
        "groups": [part for part in parts if part["batches"]],
        "most": most,
        "canary": canary,
        "drains": [[names[host] for host in batch] for batch in (*first, *batches)],
        "left_out": [name for name in dict.fromkeys([*hop["control_planes"], *hop["kubelets"]]) if name not in hosts],
    }
    if simulation:
        order["reasons"] = [simulation.reasons.get(names[batch[0]], "") for batch in batches]
    return order


def batch_lines(order: Order) -> list[str]:
    """The batches of workers as text, if the plan has chosen their sizes."""
    lines = [
        f"  {number}. {some(batch, 6)}{f' ({reason})' if reason else ''}"
        for number, (batch, reason) in enumerate(zip(order.get("batches", ()), order.get("reasons", ())), 1)
    ]
    more = len(lines) - SHOWN_BATCHES
    return [*lines[:SHOWN_BATCHES], f"  and {more} more"] if more > 1 else lines


def sizes(at_once: Size, groups: Iterable[object]) -> list[Size]:
    """All batch sizes that were asked for."""
    return [at_once, *(group["at_once"] for group in groups if isinstance(group, Mapping) and "at_once" in group)]


def paced(groups: Iterable[Mapping[str, Any]]) -> list[Mapping[str, Any]]:
    """Validate the groups; raises ValueError for one whose settings would be ignored."""
    found = list(groups)
    for group in found:
        if not isinstance(group, Mapping):
            raise ValueError(f"group {group!r} must be a mapping with the keys {', '.join(GROUP)}")
        name = group.get("name", "without a name")
        if name == "control_plane":
            raise ValueError("group control_plane: this name is reserved; choose another name for the worker group")
        unknown = sorted(set(group) - set(GROUP))
        if unknown:
            raise ValueError(f"group {name}: unknown key {unknown[0]!r}; valid keys are {', '.join(GROUP)}")
        if not isinstance(group.get("hosts"), (list, tuple)):
            raise ValueError(f"group {name}: hosts is {group.get('hosts')!r}, but must be a list of hosts")
    return found


def size(value: Size, total: int) -> int:
    """A number, or a percentage of the total rounded down; at least one. Raises ValueError where it is neither."""
    text = str(value).strip()
    number = int(text.removesuffix("%"))
    if number < 0:
        raise ValueError(f"{value!r} is negative")
    return max(1, number * total // 100 if text.endswith("%") else number)


def bound(value: Size, total: int) -> int:
    """Like size, for an upper bound. 0 means no limit, also as the string that -e name=0 passes."""
    return size(value, total) if int(str(value).strip().removesuffix("%")) else 0


def _parts(
    workers: Sequence[str], groups: Sequence[Mapping[str, Any]], at_once: Size, canary: int, cut: Cut
) -> Iterator[Group]:
    left = list(workers)
    for group in (*groups, {"hosts": workers}):
        members = [host for host in left if host in group["hosts"]]
        left = [host for host in left if host not in members]
        wanted = group.get("at_once", at_once)
        length = wanted if wanted in (AUTO, GRADUAL) else size(wanted, len(members))
        # A batch never mixes canaries with other nodes.
        batches = [*cut(members[:canary], length), *cut(members[canary:], length)]
        yield {"name": group.get("name", "workers"), "batches": batches}
        canary = max(0, canary - len(members))


def _batches(
    nodes: Sequence[str], length: Size, most: int, share: int, simulation: Simulation | None
) -> list[list[str]]:
    if length == GRADUAL:
        length = AUTO if share > 1 else 1
        if simulation and 1 < share < most:
            return list(simulation.batches(nodes, share, "a tenth of the workers"))
    if length == AUTO:
        if simulation is None:
            raise ValueError(f"the batch size {AUTO} needs the capacity that upgrade_cluster_facts reads")
        return list(simulation.batches(nodes, most))
    found = list(_cut(nodes, min(int(length), most)))
    if simulation:
        for batch in found:
            simulation.drain(batch)
    return found


def _cut(hosts: Sequence[str], length: int) -> Iterator[list[str]]:
    for start in range(0, len(hosts), max(1, length)):
        yield list(hosts[start : start + max(1, length)])
