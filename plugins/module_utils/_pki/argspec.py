# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module options that describe a certificate's subject, SANs and usages, and their parsing."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core.errors import KubeopsError
from .._core.ip import as_address
from . import issue

LEAF: dict[str, Any] = {
    "common_name": {"type": "str", "required": True},
    "organizations": {"type": "list", "elements": "str", "default": []},
    "dns_names": {"type": "list", "elements": "str", "default": []},
    "ip_addresses": {"type": "list", "elements": "str", "default": []},
    "usages": {"type": "list", "elements": "str", "choices": list(issue.USAGES), "default": [issue.CLIENT]},
}


def leaf(params: Mapping[str, Any]) -> issue.Leaf:
    """Build the model from these options; raises KubeopsError for an invalid IP address."""
    wrong = [address for address in params["ip_addresses"] if not as_address(address)]
    if wrong:
        raise KubeopsError(
            f"ip_addresses of {params['common_name']} contains an invalid IP address",
            seen=repr(wrong[0]),
            fix="correct the address, or move a host name to dns_names",
        )
    return issue.Leaf(
        common_name=params["common_name"],
        organizations=tuple(params["organizations"]),
        dns_names=tuple(params["dns_names"]),
        ip_addresses=tuple(params["ip_addresses"]),
        usages=tuple(params["usages"]),
    )
