# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes from one host who holds a virtual address."""

from __future__ import annotations

import json
import socket
from dataclasses import dataclass, replace
from ipaddress import ip_address
from typing import Any

from ..._core import clock
from ..._core.runner import Runner
from .. import neighbors

VRRP_PROTOCOL = 112
VRRP_HEADER_BYTES = 8
LISTEN_SECONDS = 0.2


@dataclass(frozen=True)
class Seen:
    """What one host sees of the address.

    held: this host has it. responders: MAC addresses of other machines that respond for it.
    advertised_by: the host from which a VRRP advertisement for it arrived; empty if none did.
    detail: why the network could not be probed.
    """

    held: bool = False
    responders: tuple[str, ...] = ()
    advertised_by: str = ""
    detail: str = ""

    @property
    def elected(self) -> bool:
        """Whether this host is the only holder, or a VRRP backup that receives the holder's advertisements."""
        return not self.responders if self.held else bool(self.advertised_by)


def observe(runner: Runner, address: str, election_seconds: float = 0.0) -> Seen:
    """Probe the address. With election_seconds, wait up to that long for keepalived to elect a holder."""
    try:
        if not election_seconds:
            return _probe(runner, address)
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        # Open all the time, because an advertisement comes only once in each interval.
        with socket.socket(family, socket.SOCK_RAW, VRRP_PROTOCOL) as raw:
            found = clock.watch(
                lambda: _election(runner, address, raw), lambda seen: seen.elected, election_seconds, 0.0
            )
        return _probe(runner, address) if found == Seen() else found
    except OSError as error:
        return Seen(detail=str(error))


def _election(runner: Runner, address: str, raw: socket.socket) -> Seen:
    """The probe is slow, so it starts only when there is a holder."""
    packets, packed = neighbors.received([raw], LISTEN_SECONDS), ip_address(address).packed
    senders = [str(sender[0]) for packet, sender in packets if advertises(packet, packed)]
    if not senders and not _holds(_interfaces(runner), address):
        return Seen()
    return replace(_probe(runner, address), advertised_by=senders[-1] if senders else "")


def advertises(packet: bytes, address: bytes) -> bool:
    """Whether a VRRP packet advertises the address. Priority 0 means that the sender released it: RFC 9568, 5.2.4.

    Raw IPv4 sockets deliver the IP header, and raw IPv6 sockets do not.
    """
    vrrp = packet[(packet[0] & 0x0F) * 4 :] if len(address) == 4 and packet else packet
    listed = (vrrp[start : start + len(address)] for start in range(VRRP_HEADER_BYTES, len(vrrp), len(address)))
    return address in listed and vrrp[2] != 0


def _probe(runner: Runner, address: str) -> Seen:
    """The host counts as the holder only if it has the address both before and after the probe."""
    before = _interfaces(runner)
    responders = neighbors.responders(address, neighbors.links_to(address, before))
    others = responders - {link.get("address") for link in before}
    return Seen(_holds(before, address) and _holds(_interfaces(runner), address), tuple(sorted(others)))


def _interfaces(runner: Runner) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = json.loads(runner.run(["ip", "-json", "address", "show"]).stdout or "[]")
    return found


def _holds(interfaces: list[dict[str, Any]], address: str) -> bool:
    own = (entry["local"] for link in interfaces for entry in link["addr_info"] if "local" in entry)
    return ip_address(address) in map(ip_address, own)
