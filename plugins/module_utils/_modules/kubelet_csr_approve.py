# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the kubelet_csr_approve module."""

from __future__ import annotations

from typing import Any

from .._core.module_call import Call
from .._kube.api import admin
from .._kubeadm import kubelet_approve, kubelet_serving

NODE: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "addresses": {"type": "list", "elements": "str", "required": True},
    "host": {"type": "str", "default": ""},
    "address": {"type": "str", "default": ""},
}
OPTIONS: dict[str, Any] = {
    "nodes": {"type": "list", "elements": "dict", "required": True, "options": NODE},
    "extra_names": {"type": "dict", "default": {}},
    "timeout": {"type": "float", "default": 60.0},
}


def run(module: Call) -> dict[str, Any]:
    """Approve the CSRs that match; fail if any does not."""
    params = module.params
    nodes = [
        kubelet_serving.Wanted(
            entry["name"], tuple(entry["addresses"]), tuple(params["extra_names"].get(entry["name"], ()))
        )
        for entry in params["nodes"]
    ]
    with admin() as api:
        api.require_healthy()
        outcomes = kubelet_approve.run(api, nodes, params["timeout"], act=not module.check_mode)
    result = {
        "changed": any(outcome.approved for outcome in outcomes),
        "nodes": [outcome.as_dict() for outcome in outcomes],
    }
    fault = kubelet_approve.fault(outcomes)
    if fault:
        fault.details.update(result)
        raise fault
    return result
