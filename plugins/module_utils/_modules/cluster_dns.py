# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module cluster_dns."""

from __future__ import annotations

import operator
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from .._core import clock, paths
from .._core.errors import KubeopsError, Refusal
from .._core.module_call import Call
from .._core.plan import Plan, Step, named_diff
from .._core.runner import Runner
from .._health.verify import dns
from .._kube import api_object, workload
from .._kube.api import ApiClient, admin, object_path, ready_url
from .._kube.apply.kubectl import Kubectl
from .._kube.apply.objects import Object
from .._network.dns import cache, coredns, settings
from .._network.dns.corefile import Settings
from . import kube_apply

CACHE_PODS = object_path("daemonsets", cache.NAME, cache.NAMESPACE, "apps/v1")
ANSWER_SECONDS = 60.0

OPTIONS: dict[str, Any] = {
    "upstreams": {"type": "list", "elements": "str"},
    "stub_zones": {"type": "dict"},
    "hosts": {"type": "dict"},
    "cache": {"type": "bool"},
    "domain": {"type": "str", "default": "cluster.local"},
    "pod_network": {"type": "bool", "default": False},
    "timeout": {"type": "int", "default": 300},
}


def settings_of(params: Mapping[str, Any]) -> Settings:
    """The module's options, validated."""
    return Settings(
        _read(params, "upstreams", settings.servers),
        _read(params, "stub_zones", settings.stub_zones),
        _read(params, "hosts", settings.hosts),
    )


def _read(params: Mapping[str, Any], name: str, read: Callable[[Any], Any]) -> Any:
    try:
        return None if params[name] is None else read(params[name])
    except ValueError as error:
        raise Refusal(f"invalid DNS setting {name}", str(error), f"correct kubeops_dns_{name}") from error


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act, verify."""
    params, wanted = module.params, settings_of(module.params)
    if module.check_mode and not Path(paths.ADMIN_CONF).exists():
        return Plan((Step("configure", "CoreDNS", "the inventory has DNS settings"),)).as_result()
    with admin() as client:
        client.require_healthy()
        deployment = client.get(coredns.DEPLOYMENT)
        if deployment is None:
            return _without_coredns(params)
        can_run = params["pod_network"] or (deployment.get("status") or {}).get("availableReplicas")
        timeout = params["timeout"] if can_run else 0
        plans = [_corefile(client, wanted, timeout, module.check_mode), *_cache(module, client, deployment, timeout)]
    changed = [plan for plan in plans if plan.changed]
    diffs = [
        diff for plan in changed for diff in plan.diffs or [named_diff(cache.NAME, str(plan.before), str(plan.after))]
    ]
    return Plan(tuple(step for plan in changed for step in plan.steps), diffs=tuple(diffs)).as_result()


def _without_coredns(params: Mapping[str, Any]) -> dict[str, Any]:
    if any(params[name] for name in ("upstreams", "stub_zones", "hosts", "cache")):
        raise Refusal(
            "the DNS settings need CoreDNS",
            "the Deployment coredns does not exist in kube-system",
            "add coredns to kubeops_addons, or remove the DNS settings from the inventory",
        )
    return Plan().as_result()


def _corefile(client: ApiClient, wanted: Settings, timeout: float, check_mode: bool) -> Plan:
    if wanted == Settings():
        return Plan()
    seen = coredns.observe(client)
    decided = coredns.plan(seen, wanted)
    if decided.changed and not check_mode:
        coredns.act(client, seen, wanted, timeout)
    return decided


def _cache(module: Call, client: ApiClient, deployment: Mapping[str, Any], timeout: float) -> list[Plan]:
    enabled = module.params["cache"]
    if enabled is None or not (enabled or client.get(CACHE_PODS)):
        return []
    cluster_dns = _cluster_dns(client)
    kubectl = Kubectl(Runner(module), paths.ADMIN_CONF, force_conflicts=True, server=ready_url())
    service = cache.service(cluster_dns, enabled=enabled)
    workload = cache.workload(cluster_dns, deployment["spec"]["template"]["spec"])
    if not enabled:
        return [_apply(kubectl, [service], module.check_mode), kube_apply.remove(kubectl, workload, module.check_mode)]
    # The Service comes last: it drops the queries of a node without a ready pod.
    plans = [_apply(kubectl, workload, module.check_mode)]
    due = plans[0].changed or kube_apply.observed_plan(kubectl, [service]).changed
    if not due:
        return []
    verify = bool(timeout) and not module.check_mode
    if verify:
        _wait_for_pods(client, timeout)
    plans.append(_apply(kubectl, [service], module.check_mode))
    if verify:
        _require_answer(cache.address(cluster_dns), f"kubernetes.default.svc.{module.params['domain']}")
    return plans


def _cluster_dns(client: ApiClient) -> str:
    found = client.get(object_path("services", "kube-dns", cache.NAMESPACE))
    if found is None:
        raise Refusal(
            "the DNS cache needs kubeadm's DNS Service",
            "the Service kube-dns does not exist in kube-system",
            "remove kubeops_dns_cache from the inventory",
        )
    return str(found["spec"]["clusterIP"])


def _apply(kubectl: Kubectl, items: list[Object], check_mode: bool) -> Plan:
    decided = kube_apply.observed_plan(kubectl, items)
    if decided.changed and not check_mode:
        kubectl.apply(items)
    return decided


def _wait_for_pods(client: ApiClient, timeout: float) -> None:
    def done() -> bool:
        found = client.get(CACHE_PODS)
        if found is None or cache.rolled_out(found, 0):
            return found is not None
        down = [node for node in client.items(object_path("nodes", "")) if api_object.is_lost(node)]
        return cache.rolled_out(found, len(down))

    if not clock.watch(done, bool, timeout, remaining=lambda _done: workload.remaining(client.get(CACHE_PODS))):
        raise KubeopsError(
            f"the DNS cache did not become ready on all nodes, and made no progress for {timeout:g} s",
            fix=f"check the pods with the label k8s-app={cache.NAME} in kube-system, then run again",
        )


def _require_answer(address: str, name: str) -> None:
    failure = clock.watch(lambda: dns.ask(address, name), operator.not_, ANSWER_SECONDS)
    if failure:
        raise KubeopsError(
            f"the DNS cache at {address} does not resolve {name}",
            seen=failure,
            fix=f"check the log of the {cache.NAME} pod on this node, kube-proxy, and NetworkPolicies in kube-system",
        )
