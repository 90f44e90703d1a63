# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module coredns_spread."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from .._core import clock, paths
from .._core.errors import KubeopsError
from .._core.module_call import Call
from .._core.plan import Plan
from .._kube import api_object
from .._kube.api import ApiClient, admin, object_path
from .._network import dns_spread

NAMESPACE = "kube-system"
POLL_SECONDS = 0.5
SCHEDULING_SECONDS = 20
# Separate nodes are only a preference of the replicas, so a replacement can land on the same node again.
EVICTIONS = 3
NOT_SPREAD = (
    f"All replicas of CoreDNS are still on one node after {EVICTIONS} evictions. Check the affinity of the Deployment "
    "coredns in kube-system, and the free resources of the other nodes."
)

OPTIONS: dict[str, Any] = {
    "nodes": {"type": "list", "elements": "str", "default": []},
    "timeout": {"type": "int", "default": 60},
}


def nodes(client: ApiClient) -> list[dict[str, Any]]:
    """All Nodes."""
    return client.items(object_path("nodes", ""))


def replicas(client: ApiClient) -> list[dict[str, Any]]:
    """The pods of CoreDNS."""
    return api_object.items(client.get(f"{object_path('pods', '', NAMESPACE)}?labelSelector=k8s-app%3Dkube-dns"))


def decide(client: ApiClient, deployment: Mapping[str, Any], patience: float) -> Plan:
    """Plan after waiting up to patience seconds for all replicas to be scheduled."""
    usable = dns_spread.usable_nodes(nodes(client), deployment["spec"]["template"]["spec"])
    if len(usable) < 2:
        return Plan()
    placed = partial(dns_spread.all_scheduled, replicas=deployment["spec"]["replicas"])
    return dns_spread.plan(clock.watch(lambda: replicas(client), placed, patience, POLL_SECONDS), usable)


def spread(client: ApiClient, deployment: Mapping[str, Any], patience: float) -> Plan:
    """Evict until the replicas are on more than one node; returns what was done."""
    done, due = Plan(), decide(client, deployment, patience)
    while due.changed and len(done.steps) < EVICTIONS:
        (step,) = due.steps
        try:
            client.evict(step.target, NAMESPACE, step.data["uid"])
        except KubeopsError as error:  # a PodDisruptionBudget may forbid it; DNS still works
            return replace(done, warnings=(f"All replicas of CoreDNS stay on one node: {error.seen}",))
        done, due = replace(due, steps=(*done.steps, step)), decide(client, deployment, patience)
    return replace(done, warnings=(NOT_SPREAD,)) if due.changed else done


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, evict, verify."""
    if module.check_mode and not Path(paths.ADMIN_CONF).exists():
        return Plan().as_result()
    with admin() as client:
        deployment = client.get(object_path("deployments", "coredns", NAMESPACE, "apps/v1"))
        if deployment is None:
            return Plan().as_result()
        if module.check_mode:
            return decide(client, deployment, 0).as_result()
        wanted, timeout = set(module.params["nodes"]), module.params["timeout"]
        # A node that is not Ready by then is reported by the verification.
        clock.until(lambda: wanted <= dns_spread.started_nodes(nodes(client)), timeout, POLL_SECONDS)
        clock.until(lambda: dns_spread.have_settled(nodes(client)), min(timeout, SCHEDULING_SECONDS), POLL_SECONDS)
        return spread(client, deployment, min(timeout, SCHEDULING_SECONDS)).as_result()
