# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module network_policies."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from .._core import paths
from .._core.errors import Refusal
from .._core.finding import some
from .._core.module_call import Call
from .._core.plan import Plan, Step
from .._core.runner import Runner
from .._kube import api_object
from .._kube.api import ApiClient, admin, ready_url
from .._kube.apply import plan
from .._kube.apply.kubectl import Kubectl
from .._network.cni import policies, policy_manifest
from . import kube_apply

OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["auto", "present", "absent", "cleaned", "verified"], "required": True},
    "image": {"type": "str", "default": policy_manifest.IMAGE},
    "service_subnets": {"type": "list", "elements": "str", "default": ["10.96.0.0/12"]},
    "node_ports": {"type": "str", "default": policy_manifest.NODE_PORTS},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "servers": {"type": "list", "elements": "dict", "default": []},
    "clients": {"type": "list", "elements": "dict", "default": []},
    "timeout": {"type": "int", "default": 300},
}
NAMED = 100


def is_wanted(state: str, seen: policies.Enforcement) -> bool:
    """Whether the cluster is to have the controller (pure). It is never added beside another one."""
    if state == "absent":
        return False
    return seen["installed"] or (not seen["others"] and (state == "present" or seen["new"]))


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act."""
    params = module.params
    if params["state"] == "cleaned":
        return _clean(module).as_result()
    if module.check_mode and not Path(paths.ADMIN_CONF).exists():
        return plan.make([] if params["state"] == "absent" else _objects(module), {}, {}).as_result()
    with admin() as api:
        if params["state"] == "verified":
            return _verify(module, api).as_result()
        kubectl = Kubectl(Runner(module), paths.ADMIN_CONF, force_conflicts=True, server=ready_url())
        return ensure(module, api, kubectl).as_result()


def ensure(module: Call, api: ApiClient, kubectl: Kubectl) -> Plan:
    """Install, update or remove the controller."""
    seen = policies.observe(api)
    if is_wanted(module.params["state"], seen):
        decided = kube_apply.observed_plan(kubectl, [*_objects(module)])
        if decided.changed and not module.check_mode:
            kubectl.apply(_objects(module))
        return decided if seen["installed"] else _with_effect(decided, "enforce", "they begin to apply", seen)
    if not seen["installed"]:
        return Plan()
    _refuse_left_out(api, module.params["nodes"])
    decided = plan.make_removal(_objects(module), kubectl.live(_objects(module)))
    if not module.check_mode:
        policies.remove(api, kubectl)
    return decided if seen["others"] else _with_effect(decided, "ignore", "they no longer apply", seen)


def _objects(module: Call) -> list[dict[str, Any]]:
    params = module.params
    arguments = policy_manifest.arguments(params["service_subnets"], params["node_ports"])
    return policy_manifest.objects(params["image"], arguments)


def _with_effect(decided: Plan, action: str, effect: str, seen: policies.Enforcement) -> Plan:
    steps = list(decided.steps)
    if "flannel" in seen["networks"]:
        steps.append(Step("restart", "flannel's pods", "they wait for the controller only if it is installed"))
    if seen["namespaces"]:
        steps.append(
            Step(action, "NetworkPolicies", f"{effect} in these namespaces: {some(seen['namespaces'], NAMED)}")
        )
    return replace(decided, steps=tuple(steps))


def _refuse_left_out(api: ApiClient, in_run: list[str]) -> None:
    """Rules that nothing updates would block the next pod that gets one of their addresses."""
    ready = {node["metadata"]["name"] for node in api.items(policies.NODES) if api_object.is_ready(node)}
    running = ready & {pod["spec"].get("nodeName") for pod in api.items(policies.PODS)}
    if left_out := sorted(running - set(in_run)):
        raise Refusal(
            "the rules of NetworkPolicies have to be removed on all nodes, but some do not take part in this run",
            some(left_out),
            "run without --limit, with all nodes in the inventory",
            rule="network_policies.left_out",
        )


def _clean(module: Call) -> Plan:
    if not Path(policy_manifest.MARKER).exists():
        return Plan()
    if not module.check_mode:
        from .._operations.migration import network_leftovers  # noqa: PLC0415 - slow to compile, and rarely needed

        network_leftovers.remove_policy_rules(Runner(module))
    return Plan.listing(Step("remove", "the rules of NetworkPolicies", "their controller is no longer used"))


def _verify(module: Call, api: ApiClient) -> Plan:
    from .._health.verify import policies as verify  # noqa: PLC0415 - slow to compile, and no plan needs it
    from .._kubeadm.probe import own_node_name  # noqa: PLC0415

    params = module.params
    if module.check_mode or not policies.is_installed(api):
        return Plan()
    verify.require_running(api, params["nodes"], params["timeout"])
    if params["servers"] and not verify.require_blocked(api, params["servers"], params["clients"], own_node_name()):
        return Plan(warnings=("NetworkPolicies were not tested: something else sets the test namespace's policies",))
    return Plan()
