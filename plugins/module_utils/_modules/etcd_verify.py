# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the etcd_verify module."""

from __future__ import annotations

from typing import Any

from .._core.module_call import Call
from .._core.runner import Runner
from .._etcd import agreement, argspec

OPTIONS: dict[str, Any] = {
    **argspec.CONNECTION,
    **argspec.PROGRAMS,
    "members": {"type": "list", "elements": "str", "required": True},
    "revision": {"type": "int", "default": 0},
    "cluster_id": {"type": "str", "default": ""},
    "excused": {"type": "list", "elements": "str", "default": []},
    "content": {"type": "bool", "default": True},
    "timeout": {"type": "int", "default": 300},
}


def run(module: Call) -> dict[str, Any]:
    """Wait for the members, and return the result."""
    params = module.params
    wanted = agreement.Wanted(
        frozenset(params["members"]),
        params["revision"],
        params["cluster_id"],
        frozenset(params["excused"]),
        params["content"],
    )
    source = argspec.source(params, Runner(module))
    found = agreement.wait(argspec.gateways(params), wanted, params["timeout"], source)
    warnings = [f"these etcd members are not responding: {', '.join(found['away'])}"] if found["away"] else []
    return {"changed": False, "cluster": found, "warnings": warnings}
