# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The addresses of the cluster's hosts as firewall sources (pure)."""

from __future__ import annotations

from collections.abc import Iterable
from ipaddress import IPv4Network, IPv6Network, collapse_addresses

from ...module_utils._core.ip import as_address


def host_networks(addresses: Iterable[str]) -> list[str]:
    """The fewest networks that contain exactly these addresses. Host names are skipped."""
    valid = [address for address in map(as_address, addresses) if address]
    ipv4 = collapse_addresses(IPv4Network(address) for address in valid if address.version == 4)
    ipv6 = collapse_addresses(IPv6Network(address) for address in valid if address.version == 6)
    return [*map(str, ipv4), *map(str, ipv6)]
