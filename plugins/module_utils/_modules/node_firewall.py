# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the module node_firewall does with its options."""

from __future__ import annotations

from functools import partial
from typing import Any

from .._core.errors import KubeopsError
from .._core.module_call import Call
from .._core.plan import Plan
from .._core.runner import Runner
from .._host.firewall import manage, model

FIX = (
    "check the firewall (journalctl -u firewalld, or ufw status verbose); to manage its rules yourself, set "
    "kubeops_firewall: ignore"
)
_LIST = {"type": "list", "elements": "str", "default": []}
OPTIONS: dict[str, Any] = {
    "sources": _LIST,
    "own_subnets": _LIST,
    "ports": _LIST,
    "public_ports": _LIST,
    "public": {"type": "bool", "default": True},
    "pod_subnets": _LIST,
    "service_subnets": _LIST,
    "interface": {"type": "str", "default": ""},
}


def wanted_of(params: dict[str, Any]) -> model.Wanted:
    """The module's options, validated."""

    def networks(option: str) -> tuple[str, ...]:
        return tuple(dict.fromkeys(map(partial(model.network, option), params[option])))

    def ports(option: str) -> tuple[str, ...]:
        return tuple(dict.fromkeys(map(partial(model.port, option), params[option])))

    return model.Wanted(
        sources=networks("sources"),
        own_subnets=networks("own_subnets"),
        ports=ports("ports"),
        public_ports=ports("public_ports"),
        public=params["public"],
        pod_subnets=networks("pod_subnets"),
        service_subnets=networks("service_subnets"),
        interface=params["interface"],
    )


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act, verify."""
    try:
        return _converge(Runner(module), wanted_of(module.params), module.check_mode).as_result()
    except KubeopsError as error:
        if error.fix:
            raise
        raise KubeopsError(error.what, error.seen, FIX, error.details) from error


def _converge(runner: Runner, wanted: model.Wanted, check_mode: bool) -> Plan:
    planned = manage.plans(runner, wanted)
    plan = manage.merged(planned)
    if plan.changed and not check_mode:
        manage.apply(runner, planned)
        left = manage.merged(manage.plans(runner, wanted)).steps
        if left:
            raise KubeopsError(
                "firewall rules still differ after they were applied",
                seen="; ".join(f"{step.action} {step.target}" for step in left),
            )
    return plan
