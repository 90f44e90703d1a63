# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the nodes' new pod CIDRs (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from ipaddress import ip_network

from ..._inventory.model import Network


def inside(inner: Network, outer: Network) -> bool:
    """Whether one subnet is part of another, or the same."""
    return inner.overlaps(outer) and inner.prefixlen >= outer.prefixlen


def hidden(routes: Mapping[str, str], subnet: Network, used: Sequence[Network]) -> Iterator[tuple[str, str]]:
    """The destinations that a new subnet would hide, with their interfaces. used: those that hide theirs already."""
    for destination, interface in routes.items():
        route = ip_network(destination, strict=False)
        # Some VPNs replace the default route with its two halves.
        if route.prefixlen > 1 and subnet.overlaps(route) and not any(inside(route, pod_range) for pod_range in used):
            yield destination, interface


def assign(current: Mapping[str, Network], subnet: Network, prefix: int | None) -> dict[str, Network] | None:
    """A range for each node that overlaps no other node's old or new one; None if the subnet lacks the room.

    A node keeps as much of its range as fits. prefix: None to keep each range's size.
    """
    size = prefix or max(subnet.prefixlen, *(own.prefixlen for own in current.values()))
    free, found = _free(subnet, size, current.values()), {}
    for name, own in sorted(current.items(), key=lambda item: int(item[1].network_address)):
        if inside(own, subnet) and own.prefixlen <= (prefix or own.prefixlen):
            found[name] = ip_network(f"{own.network_address}/{prefix or own.prefixlen}")
        elif unused := next(free, None):
            found[name] = unused
        else:
            return None
    return found


def _free(subnet: Network, prefix: int, taken: Iterable[Network]) -> Iterator[Network]:
    step, at = 1 << (subnet.max_prefixlen - prefix), int(subnet.network_address)
    used = sorted(
        (int(pod_range.network_address), int(pod_range.broadcast_address))
        for pod_range in taken
        if pod_range.overlaps(subnet)
    )
    for first, last in (*used, (int(subnet.broadcast_address) + 1, 0)):
        while at + step <= first:
            yield type(subnet)((at, prefix))
            at += step
        at = max(at, (last // step + 1) * step)


def without(subnet: Network, parts: Iterable[Network]) -> list[Network]:
    """The fewest subnets that cover what these parts of it leave."""
    left = [subnet]
    for part in parts:
        # mypy cannot tell that two overlapping networks are of one IP family.
        left = [rest for gap in left for rest in (gap.address_exclude(part) if inside(part, gap) else [gap])]  # type: ignore[arg-type]
    return sorted(left, key=lambda gap: int(gap.network_address))
