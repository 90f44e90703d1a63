# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the kubelet_csr_approve module."""

from __future__ import annotations

from typing import Any

from .._core.finding import some
from .._core.module_call import Call
from .._core.plan import Plan
from .._kube.api import ApiClient, admin
from .._kubeadm import kubelet_approve, kubelet_names, kubelet_serving

NODE: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "addresses": {"type": "list", "elements": "str", "required": True},
    "host": {"type": "str", "default": ""},
    "address": {"type": "str", "default": ""},
    "reported": {"type": "bool", "default": False},
}
OPTIONS: dict[str, Any] = {
    "nodes": {"type": "list", "elements": "dict", "required": True, "options": NODE},
    "extra_names": {"type": "dict", "default": {}},
    "timeout": {"type": "float", "default": 60.0},
    "announce": {"type": "bool", "default": False},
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
    act, announce = not module.check_mode, params["announce"]
    with admin() as api:
        api.require_healthy()
        nodes = kubelet_names.trusted(api, nodes, {entry["name"] for entry in params["nodes"] if entry["reported"]})
        steps = kubelet_names.publish(api, nodes, verify=announce, act=act)
        outcomes = [] if announce else kubelet_approve.run(api, nodes, params["timeout"], act=act)
        verification = {} if announce else _verification(api)
    result = {
        "changed": bool(steps) or any(outcome.approved for outcome in outcomes),
        "plan": Plan(tuple(steps)).as_result()["plan"],
        "nodes": [outcome.as_dict() for outcome in outcomes],
        "restarts_due": [],
        **verification,
    }
    fault = kubelet_approve.fault(outcomes)
    if fault:
        fault.details.update(result)
        raise fault
    return result


def _verification(api: ApiClient) -> dict[str, list[str]]:
    """Whether the API servers can begin to verify kubelets."""
    if not kubelet_names.awaits_verification(api):
        return {}
    if unsigned := kubelet_approve.unsigned(api):
        warning = (
            f"The API servers do not verify kubelets yet, because these serve no certificate of the cluster CA: "
            f"{some(unsigned)}. Fix: run create_cluster with these nodes, or remove them."
        )
        return {"warnings": [warning]}
    return {"restarts_due": ["kube-apiserver restarts to verify kubelets"]}
