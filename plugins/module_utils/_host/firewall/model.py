# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a host's firewall has to allow. Pure."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from ipaddress import ip_network

from ..._core.errors import Refusal

# IP protocols without ports, with their IANA numbers.
PROTOCOLS = {"vrrp": 112, "ipip": 4}
ALLOW, REMOVE = "allow", "remove"
NEEDED, OBSOLETE = "the cluster needs it", "this collection added it, and it is no longer needed"


@dataclass(frozen=True)
class Wanted:
    """Ports are written as 10250/tcp, or are a name in PROTOCOLS. The default value wants no rules at all.

    ports: open to `sources`, the networks of the cluster's hosts. public_ports: open to everyone if `public` is set or
    an earlier run opened them. own_subnets: replace the sources that they contain, under the same condition.
    pod_subnets, service_subnets: trusted. interface: the one with the node's address.
    """

    sources: tuple[str, ...] = ()
    ports: tuple[str, ...] = ()
    public_ports: tuple[str, ...] = ()
    public: bool = False
    pod_subnets: tuple[str, ...] = ()
    service_subnets: tuple[str, ...] = ()
    interface: str = ""
    own_subnets: tuple[str, ...] = ()

    def widened(self, admitted: Collection[str]) -> Wanted:
        """With the subnets that apply as sources. admitted: the sources in the rules of an earlier run."""
        subnets = [subnet for subnet in self.own_subnets if self.public or subnet in admitted]
        others = [source for source in self.sources if not any(_within(source, subnet) for subnet in subnets)]
        return replace(self, sources=(*subnets, *others), own_subnets=())

    def routes(self) -> Iterator[tuple[str, str]]:
        """(source, pod subnet) of each family: without encapsulation, nodes reach pods from their own address."""
        return (
            (source, pods) for source in self.sources for pods in self.pod_subnets if family(source) == family(pods)
        )


def _within(source: str, subnet: str) -> bool:
    inner, outer = ip_network(source), ip_network(subnet)
    return inner[0] in outer and inner[-1] in outer


def family(network: str) -> str:
    return "ipv6" if ":" in network else "ipv4"


def network(option: str, text: str) -> str:
    """An address or a network in CIDR notation."""
    try:
        return str(ip_network(text.strip()))
    except ValueError as error:
        raise Refusal(f"invalid network in {option}", str(error), "write it as 10.0.0.0/24 or 10.0.0.7") from error


def port(option: str, text: str) -> str:
    found = re.fullmatch(r"([1-9][0-9]*)/(tcp|udp)", text)
    if text not in PROTOCOLS and not (found and int(found[1]) < 2**16):
        raise Refusal(
            f"invalid port in {option}", repr(text), f"write it as 10250/tcp, or use {' or '.join(PROTOCOLS)}"
        )
    return text
