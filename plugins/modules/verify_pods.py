#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Pods for a verification."""

from __future__ import annotations

DOCUMENTATION = r"""
module: verify_pods
short_description: Run a pod on every node to verify the cluster with (internal)
version_added: 1.0.0
description:
  - With O(state=present), creates the namespace C(kubeops-verify) with a Service and two DaemonSets, of servers and
    of clients, that tolerate every taint. It waits until the pods are ready, and asks each server through the API
    server's proxy. What an earlier run has left behind is removed first.
  - With O(state=started), creates the same in a new namespace, and returns why pods do not start instead of failing.
    If nobody deletes that namespace, a timer on the node or a later call does so after ten minutes or more.
  - With O(state=absent), deletes the namespace, without waiting until it is gone.
  - With O(state=verified), notes O(network) in the annotation C(kubeops.io/verified-network) of the Nodes, where
    M(kubeops.cluster.cluster_verify) finds it. So if a verification fails or is killed, the next run repeats it.
    It also removes their taint C(kubeops.io/unverified).
  - Only a removed taint is reported as a change.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  state:
    description:
      - Whether the pods should be there. V(absent) returns when the API server has accepted their removal; the next
        V(present) waits until they are gone. V(verified) is for nodes whose pods have answered.
    type: str
    choices: [present, started, absent, verified]
    default: present
  namespace:
    description: The namespace that O(state=started) has returned, to delete it or to use its pods again.
    type: str
    default: ''
  unrouted:
    description: For O(state=verified), nodes that have no routes to the pods of O(nodes). While one of them is Ready,
      new nodes keep their taint.
    type: list
    elements: str
    default: []
  nodes:
    default: []
  image:
    description: Image that knows C(netexec --http-port=8080) and answers C(GET /hostname) with the pod's name.
    type: str
    default: registry.k8s.io/e2e-test-images/agnhost:2.53
  through_api:
    description:
      - Whether the pods have to answer through the API server's proxy too. Control planes that took no part in a
        run have no route yet to the pods of a node that joined in it, where routes are static (C(bridge)).
    type: bool
    default: true
  through_node:
    description: Whether the pods must respond to a request that this control plane routes through their node. A missing
      route is added for the time of the request. For the pod network C(bridge), when O(through_api) is not possible.
    type: bool
    default: false
  kubelets:
    description: Whether this control plane must be able to connect to port 10250 of each node.
    type: bool
    default: false
  whole:
    description: Whether every node of the cluster gets a pod. With V(false), only O(nodes) do.
    type: bool
    default: true
  network:
    description: What identifies the pod network, in words of the caller's choice. Needed for O(state=verified).
    type: str
    default: ''
  timeout:
    description: Seconds to wait for the pods to be ready, and for those of an earlier run to be gone.
    type: int
    default: 120
  stall:
    description: For O(state=started), the seconds to wait while no pod makes progress. V(0) is no limit.
    type: int
    default: 0
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.verification.nodes
attributes:
  check_mode:
    description: Does nothing with C(--check).
    support: partial
    details: The removal of a taint is not predicted.
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from collections.abc import Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.finding import Finding, some
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._health.verify import argspec, inbound, judge, pods, probe, targets
from ..module_utils._health.verify.model import Node
from ..module_utils._kube import startup_taint
from ..module_utils._kube.api import ApiClient, admin

# How long to wait for pods on nodes that are not required: a new node should reach a pod on another node.
OTHERS_SECONDS = 15
# A node may have room for only one more pod.
CLIENT_SECONDS = 30
ROLLOUT_SECONDS = 60
# A pod can be Ready before other nodes have a route to it, and while the pod network's agent restarts.
TRAFFIC_SECONDS = 20
OPTIONS: dict[str, Any] = {
    "state": {"type": "str", "choices": ["present", "started", "absent", "verified"], "default": "present"},
    "namespace": {"type": "str", "default": ""},
    "unrouted": {"type": "list", "elements": "str", "default": []},
    "nodes": {**argspec.NODES, "default": []},
    "image": {"type": "str", "default": "registry.k8s.io/e2e-test-images/agnhost:2.53"},
    "through_api": {"type": "bool", "default": True},
    "through_node": {"type": "bool", "default": False},
    "kubelets": {"type": "bool", "default": False},
    "network": {"type": "str", "default": ""},
    "whole": {"type": "bool", "default": True},
    "timeout": {"type": "int", "default": 120},
    "stall": {"type": "int", "default": 0},
}


def present(client: ApiClient, runner: Runner, params: dict[str, Any]) -> dict[str, Any]:
    """Create the pods, wait for them, and test traffic to them."""
    nodes = [Node(**node) for node in params["nodes"]]
    only = [] if params["whole"] else [node.name for node in nodes]
    pods.create(client, params["image"], params["timeout"], only, (pods.NAME, pods.CLIENT))
    services = pods.expose(client, policy="Local")
    required = [node for node in nodes if node.required]
    timeout = params["timeout"] + pods.creation_seconds(len(nodes))
    ready, findings = pods.wait(client, nodes, timeout, OTHERS_SECONDS if only else 0)
    timeout = 0 if judge.errors(findings) else CLIENT_SECONDS + pods.creation_seconds(len(nodes))
    clients, __ = pods.wait(client, required, timeout, role=pods.CLIENT)

    def traffic() -> list[Finding]:
        return [
            *(pods.through_api(client, ready, nodes) if params["through_api"] else ()),
            *(inbound.routed(runner, ready, nodes) if params["through_node"] else ()),
            *(inbound.kubelets(required) if params["kubelets"] else ()),
        ]

    findings += clock.watch(traffic, lambda found: not judge.errors(found), min(TRAFFIC_SECONDS, params["timeout"]))
    if judge.errors(findings):
        raise judge.error(findings, "The pod and kubelet connectivity test failed")
    return {
        "pods": ready,
        "clients": clients,
        "services": services,
        "targets": targets.read(client, ROLLOUT_SECONDS),
        "findings": [finding.as_dict() for finding in findings],
    }


def verified(client: ApiClient, module: AnsibleModule) -> dict[str, Any]:
    """Open the nodes for pods, unless other nodes could not reach those."""
    listed = probe.nodes(client) if module.params["unrouted"] else {}
    unrouted = [name for name in module.params["unrouted"] if name in listed and listed[name].ready.ready]
    if unrouted and any(node.tainted for node in listed.values()):
        module.warn(
            f"{some(unrouted)} did not take part in this run, and cannot reach pods on new nodes. New nodes keep the "
            f"taint {startup_taint.KEY} until a run of create_cluster includes all nodes."
        )
        return {"untainted": []}
    untainted = pods.remember(client, [Node(**node) for node in module.params["nodes"]], module.params["network"])
    return {"changed": bool(untainted), "untainted": untainted}


def beside_other_runs(module: AnsibleModule) -> Mapping[str, Any]:
    """Start or remove the pods of a diagnosis, which must also work if admin.conf has lost its rights."""
    from ..module_utils._health.verify import unlocked  # noqa: PLC0415 - slow to compile
    from ..module_utils._kubeadm.privileged import privileged  # noqa: PLC0415

    params = module.params
    with privileged() as client:
        if params["state"] == "started":
            names = {node["name"] for node in params["nodes"]}
            limits = unlocked.Limits(params["timeout"], params["stall"])
            return unlocked.start(client, Runner(module), params["image"], names, limits, params["namespace"])
        unlocked.remove(client, Runner(module), params["namespace"])
    return {}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Create or remove the pods."""
    params, result = module.params, {"changed": False, "pods": [], "findings": []}
    if module.check_mode:
        return result
    if params["state"] == "started" or params["namespace"]:
        return {**result, **beside_other_runs(module)}
    with admin() as client:
        if params["state"] == "present":
            found = present(client, Runner(module), params)
            tested = {pod["node"] for pod in found["clients"]}
            if left := [node["name"] for node in params["nodes"] if node["required"] and node["name"] not in tested]:
                module.warn(f"A second test pod has not started on {some(left)}, so no new Service is tested there.")
            return {**result, **found}
        if params["state"] == "verified":
            return {**result, **verified(client, module)}
        pods.remove(client)
    return result


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
