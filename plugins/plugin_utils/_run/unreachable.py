# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Groups unreachable hosts by cause, ignoring host-specific parts of the message (pure)."""

from __future__ import annotations

from collections.abc import Mapping


def cause(message: str) -> str:
    """The end of ssh's message, after the host's name or address: "No route to host"."""
    return message.strip().rpartition("\n")[2].rpartition(": ")[2]


def grouped(messages: Mapping[str, str]) -> dict[str, list[str]]:
    """Hosts with the same cause, under the message of the first of them."""
    first: dict[str, str] = {}
    hosts: dict[str, list[str]] = {}
    for host, message in messages.items():
        hosts.setdefault(first.setdefault(cause(message), message), []).append(host)
    return hosts
