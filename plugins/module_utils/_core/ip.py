# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes a host that may be a name, an IPv4 address or an IPv6 address (pure)."""

from __future__ import annotations

from ipaddress import IPv4Address, IPv6Address, ip_address


def as_address(text: str) -> IPv4Address | IPv6Address | None:
    """The IP address, or None if the text is not one."""
    try:
        return ip_address(text)
    except ValueError:
        return None


def bracket(host: str) -> str:
    """Put an IPv6 address in brackets, for use in a URL or with a port."""
    return f"[{host}]" if ":" in host else host
