# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads DNS settings as people write them (pure). Raises ValueError with a message for the user."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from ipaddress import ip_address
from typing import Any

from ..._core.forms import is_dns_name
from ..._core.ip import bracket

# More servers make the plugin forward refuse to start (plugin/forward/setup.go of CoreDNS).
MOST_SERVERS = 15


def servers(given: Any) -> list[str]:
    """Addresses of DNS servers, each with an optional port."""
    found = list(dict.fromkeys(map(_server, _listed(given))))
    if len(found) > MOST_SERVERS:
        raise ValueError(f"CoreDNS accepts at most {MOST_SERVERS} servers")
    return found


def stub_zones(given: Mapping[Any, Any]) -> dict[str, list[str]]:
    """Servers by zone."""
    return _by_name(given, servers)


def hosts(given: Mapping[Any, Any]) -> dict[str, list[str]]:
    """Addresses by name."""
    return _by_name(given, lambda addresses: list(dict.fromkeys(map(_address, _listed(addresses)))))


def host_of(server: str) -> str:
    """The address of a server, without its port."""
    return server[1:].partition("]")[0] if server[:1] == "[" else server.partition(":")[0] if "." in server else server


def _by_name(given: Mapping[Any, Any], read: Callable[[Any], list[str]]) -> dict[str, list[str]]:
    found = {}
    for written, value in given.items():
        name = str(written).strip().lower().removesuffix(".")
        # Unlike host names, DNS names can have underscores, as Active Directory's _msdcs does (RFC 2181, section 11).
        if not is_dns_name(name.replace("_", "x")) or name.replace(".", "").isdigit():
            raise ValueError(f"{str(written)!r} is not a DNS name")
        if name in found:
            raise ValueError(f"{name} is listed twice")
        found[name] = read(value)
        if not found[name]:
            raise ValueError(f"{name} has no address")
    return found


def _listed(given: Any) -> list[str]:
    values = given if isinstance(given, (list, tuple)) else str(given or "").replace(",", " ").split()
    return [str(value).strip() for value in values]


def _address(text: str) -> str:
    try:
        return str(ip_address(text.replace("%", " ")))  # a zone index could be any text
    except ValueError:
        raise ValueError(f"{text!r} is not an IP address") from None


def _server(text: str) -> str:
    host = text if "//" in text else host_of(text)
    address, rest = _address(host), text[len(host) + (2 if text[:1] == "[" else 0) :]
    if rest and not (rest[0] == ":" and rest[1:].isdecimal() and 0 < int(rest[1:]) < 2**16):
        raise ValueError(f"{text!r} has an invalid port")
    if ip_address(address).is_loopback or ip_address(address).is_unspecified:
        raise ValueError(f"{address} would be CoreDNS's own pod, so queries would loop")
    return f"{bracket(address)}:{int(rest[1:])}" if rest else address
