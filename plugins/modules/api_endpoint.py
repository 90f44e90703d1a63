#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module api_endpoint."""

from __future__ import annotations

DOCUMENTATION = r"""
module: api_endpoint
short_description: Move API clients to a new control plane endpoint (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs one stage of changing a running cluster's control plane endpoint. The playbook C(move_endpoint) runs the stages
    in order, so that both the old and the new endpoint work throughout.
  - State is read from the node or the cluster, so an interrupted stage can be run again.
  - Refuses if a client uses an endpoint that is neither O(endpoint) nor one of O(old_endpoints).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.lock
options:
  endpoint:
    description: The new control plane endpoint, as host and port.
    type: str
    required: true
  old_endpoints:
    description: The previous endpoints, as host and port. They remain SANs of the API server certificate.
    type: list
    elements: str
    default: []
  stage:
    description:
      - V(certificate) gives this node's API server a certificate with SANs for all endpoints. The API server loads it
        without a restart.
      - V(reached) only checks that this node reaches an API server of its cluster at O(endpoint).
      - V(node) updates this node's kubeconfigs, and restarts its kubelet if it used an old endpoint. If the kubelet
        fails with the new endpoint, the change is rolled back.
      - V(cluster) updates the ConfigMaps C(kube-proxy), C(cluster-info) and C(kubeadm-config). Run it last, on one
        control plane node.
    type: str
    required: true
    choices: [certificate, reached, node, cluster]
  names:
    description: >-
      Additional SANs of the API server certificates, for O(stage=cluster). By default, the current ones are kept.
    type: list
    elements: str
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from collections.abc import Callable, Sequence
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, refuse
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import journal
from ..module_utils._operations.endpoint import certificate, cluster, node
from ..module_utils._operations.endpoint.plan import Wanted


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "endpoint": {"type": "str", "required": True},
            "old_endpoints": {"type": "list", "elements": "str", "default": []},
            "stage": {"type": "str", "required": True, "choices": ["certificate", "reached", "node", "cluster"]},
            "names": {"type": "list", "elements": "str"},
            "lock_timeout": journal.LOCK_TIMEOUT,
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify, under this node's lock."""
    params, runner = module.params, Runner(module)
    names = None if params["names"] is None else tuple(params["names"])
    wanted = Wanted(params["endpoint"], tuple(params["old_endpoints"]), names)
    if params["stage"] == "reached":
        if not module.check_mode:
            node.require_reached(wanted)
        return {"changed": False, "plan": []}
    look, act = _stage(params["stage"], runner, wanted)
    with journal.exclusive(params["lock_timeout"]):
        planned = look()
        refuse(planned.refusals)
        warnings: Sequence[str] = ()
        if planned.changed and not module.check_mode:
            warnings = act(planned) or ()
            _verify(look())
        clients: dict[str, list[str]] = {}
        if params["stage"] == "cluster":
            clients = {"cilium": cluster.cilium_endpoints(), "old_proxy_pods": cluster.old_proxy_pods()}
        return {**planned.as_result(), **clients, "warnings": list(warnings)}


Stage = tuple[Callable[[], Plan], Callable[[Plan], "list[str] | None"]]


def _stage(name: str, runner: Runner, wanted: Wanted) -> Stage:
    """The functions that plan and apply a stage."""
    if name == "certificate":
        return lambda: certificate.observe(wanted), lambda planned: certificate.act(runner, planned, wanted)
    if name == "node":
        return lambda: node.observe(runner, wanted), lambda planned: node.act(runner, planned, wanted)
    return lambda: cluster.observe(wanted), lambda planned: cluster.act(runner, planned, wanted)


def _verify(left: Plan) -> None:
    if left.changed or left.refusals:
        raise KubeopsError(
            "some of the cluster's own kubeconfigs still name another endpoint after the move",
            seen="; ".join([*(step.target for step in left.steps), *(refused.evidence for refused in left.refusals)]),
            fix="run again; if the same items remain, check whether another tool changes them back",
        )


if __name__ == "__main__":
    main()
