#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of a rollout of the pod network or of kube-proxy."""

from __future__ import annotations

DOCUMENTATION = r"""
module: network_rollout
short_description: Replace and test the network components of one node (internal)
version_added: 1.1.0
description:
  - Carries out one step of a rollout of the pod network's agents, or of a new kube-proxy mode. Does nothing in check
    mode.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  step:
    description:
      - V(test_pods), on a control plane node, starts a test pod on every node, and a Service for them.
        M(kubeops.cluster.verify_pods) removes both.
      - V(outdated), on a control plane node, lists the nodes whose pods have to be replaced.
      - V(agent), on a control plane node, replaces the pod of a DaemonSet on O(node), and records that node.
      - V(finish), on a control plane node, removes that record.
      - V(services), on the node itself, removes the rules of other proxy modes and connects to O(services).
    type: str
    required: true
    choices: [test_pods, outdated, agent, finish, services]
  image:
    description: Image of the test pods. With O(step=agent), the node's test pod is recreated if this is set.
    type: str
    default: ''
  nodes:
    description: The nodes whose test pods are waited for, unless their pod of the DaemonSet O(name) is not ready.
    type: list
    elements: str
    default: []
  namespace:
    description: Namespace of the DaemonSet.
    type: str
    default: kube-system
  name:
    description: Name of the DaemonSet.
    type: str
    default: ''
  companions:
    description: With O(step=outdated) and O(step=finish), other DaemonSets of the same rollout. They need not exist.
    type: list
    elements: str
    default: []
  node:
    description: The node whose pod is replaced.
    type: str
    default: ''
  mode:
    description: The mode that kube-proxy must report.
    type: str
    choices: [iptables, ipvs, nftables]
    default: iptables
  metrics:
    description: Address and port of kube-proxy's metrics server.
    type: str
    default: 127.0.0.1:10249
  services:
    description: Addresses and ports of Services.
    type: list
    elements: str
    default: []
  pod:
    description: Address of this node's test pod, from which the Services are tested too.
    type: str
    default: ''
  settle:
    description: Seconds after which the Services are tested again.
    type: int
    default: 0
  timeout:
    description: Seconds to wait for a pod, or for the Services.
    type: int
    default: 180
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._health.verify import pods
from ..module_utils._health.verify.model import Node
from ..module_utils._kube import api_object, daemon_set
from ..module_utils._kube.api import ApiClient, admin, object_path
from ..module_utils._kube.daemon_set import DaemonSet
from ..module_utils._operations.rollout import proxy_node

OPTIONS: dict[str, Any] = {
    "step": {"type": "str", "required": True, "choices": ["test_pods", "outdated", "agent", "finish", "services"]},
    "image": {"type": "str", "default": ""},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "namespace": {"type": "str", "default": "kube-system"},
    "name": {"type": "str", "default": ""},
    "companions": {"type": "list", "elements": "str", "default": []},
    "node": {"type": "str", "default": ""},
    "mode": {"type": "str", "choices": ["iptables", "ipvs", "nftables"], "default": "iptables"},
    "metrics": {"type": "str", "default": "127.0.0.1:10249"},
    "services": {"type": "list", "elements": "str", "default": []},
    "pod": {"type": "str", "default": ""},
    "settle": {"type": "int", "default": 0},
    "timeout": {"type": "int", "default": 180},
}


def start_test_pods(api: ApiClient, params: dict[str, Any]) -> dict[str, Any]:
    """Some pods may fail to start, because the rollout may be the repair of their node."""
    pods.create(api, params["image"], params["timeout"])
    services = pods.expose(api)
    names, agents = params["nodes"], DaemonSet(api, params["namespace"], params["name"])
    if item := agents.name and agents.read():
        running = agents.pods(item)
        names = [name for name in names if name not in running or api_object.is_ready(running[name])]
    ready, findings = pods.wait(api, [Node(name, "") for name in names], params["timeout"])
    if findings and not ready:
        raise KubeopsError(
            "no test pod has started, so the rollout cannot be tested",
            seen=findings[0].message,
            fix="check that the nodes can pull cluster_verify_image. If this change repairs the network, set "
            "cluster_verify_depth to quick",
        )
    return {"changed": False, "pods": ready, "services": services}


def find_outdated(api: ApiClient, params: dict[str, Any]) -> dict[str, Any]:
    """A node is outdated if its agent or one of the agent's companions is."""
    agents = DaemonSet(api, params["namespace"], params["name"])
    item = agents.read()
    outdated, companions = agents.outdated(item), {}
    for name in params["companions"]:
        other = DaemonSet(api, agents.namespace, name)
        if found := other.read():
            companions[name] = sorted(other.pods(found))
            outdated += set(other.outdated(found)) & set(agents.pods(item))
    last = daemon_set.last_node(item)
    nodes, skipped = daemon_set.in_order(outdated, last, api.items(object_path("nodes", "")))
    rollout = {"namespace": agents.namespace, "name": agents.name, "nodes": nodes, "skipped": skipped, "last": last}
    return {"changed": False, "rollout": {**rollout, "companions": companions}}


def replace_agent(api: ApiClient, params: dict[str, Any]) -> dict[str, Any]:
    """A new test pod shows that the new CNI plugin can set up pods."""
    agents, node = DaemonSet(api, params["namespace"], params["name"]), params["node"]
    agents.mark(node)
    agents.replace(node, params["timeout"])
    if not params["image"]:
        return {"changed": True, "pods": []}
    pod = DaemonSet(api, pods.NAMESPACE, pods.NAME).replace(node, params["timeout"], always=True)
    return {"changed": True, "pods": [pods.summary(pod)]}


def finish(api: ApiClient, params: dict[str, Any]) -> dict[str, Any]:
    """The next rollout has no node to start with."""
    for name in (params["name"], *params["companions"]):
        DaemonSet(api, params["namespace"], name).mark(None)
    return {"changed": True}


IN_CLUSTER = {"test_pods": start_test_pods, "outdated": find_outdated, "agent": replace_agent, "finish": finish}


def run(module: AnsibleModule) -> dict[str, Any]:
    """Carry out the step."""
    params = module.params
    if module.check_mode:
        return {"changed": False}
    if params["step"] == "services":
        expected = proxy_node.Expected(params["mode"], params["metrics"], params["services"], params["pod"])
        proxy_node.verify(Runner(module), expected, params["timeout"], params["settle"])
        return {"changed": True}
    with admin() as api:
        api.require_healthy()
        return IN_CLUSTER[params["step"]](api, params)


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(OPTIONS, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
