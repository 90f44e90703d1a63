#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that finds stale Node objects after a restore."""

from __future__ import annotations

DOCUMENTATION = r"""
module: stale_nodes
short_description: Find Node objects without a machine (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - After a restore, node status, including the C(Ready) condition, is as old as the snapshot. So this module checks
    which kubelets renew their leases now. See U(https://kubernetes.io/docs/concepts/architecture/leases/).
  - Waits for the expected nodes, and fails unless every kubelet in O(required) renews its lease.
  - If a full etcd or an admission webhook rejects all leases, it warns, and reports and deletes no node.
  - Run it on one control plane.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
options:
  nodes:
    description: Names of the nodes that the cluster should have.
    type: list
    elements: str
    required: true
  clear:
    description: Whether to delete Node objects that are not in O(nodes) and whose lease is not renewed.
    type: bool
    default: false
  required:
    description: Names of the nodes that must have a Node object and renew their lease. Others are only reported.
    type: list
    elements: str
    default: []
  timeout:
    description: Seconds to wait for the expected nodes.
    type: int
    default: 120
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from dataclasses import asdict
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError, LastingError
from ..module_utils._core.module_call import run_module
from ..module_utils._kube.api import ApiClient, admin, object_path
from ..module_utils._kubeadm import api_storage
from ..module_utils._operations import restore_leftovers

LEASES = object_path("leases", "", "kube-node-lease", "coordination.k8s.io/v1")
# Kubelets renew their leases every ten seconds. A node that misses two renewals has no running kubelet.
LOOK_SECONDS = 25.0
POLL_SECONDS = 2.0


class LeasesBlockedError(LastingError):
    """No kubelet can renew its lease, so a node that does not may still be alive."""


def look(
    client: ApiClient, wanted: list[str], required: list[str], timeout: float, *, may_write: bool = False
) -> restore_leftovers.Nodes:
    """Watch the leases until all required nodes have renewed theirs. Other nodes get two renewal periods."""
    started = clock.monotonic()
    before = restore_leftovers.renewals(client.items(LEASES))

    def judged() -> restore_leftovers.Nodes:
        known = [node["metadata"]["name"] for node in client.items(object_path("nodes", ""))]
        return restore_leftovers.judge(wanted, known, before, restore_leftovers.renewals(client.items(LEASES)))

    def is_conclusive(found: restore_leftovers.Nodes) -> bool:
        open_questions = set(required) & {*found.silent, *found.missing}
        waited = clock.monotonic() - started > LOOK_SECONDS
        if may_write and waited and not found.alive and (reason := api_storage.why_no_node_lease(client.url)):
            raise LeasesBlockedError("the cluster rejects the Leases of all nodes", reason)
        return not open_questions and (waited or not (found.stale or found.silent))

    return clock.watch(judged, is_conclusive, timeout, POLL_SECONDS)


def run(module: AnsibleModule) -> dict[str, Any]:
    """Find stale nodes, and delete them if requested."""
    params = module.params
    with admin() as client:
        try:
            found = look(
                client, params["nodes"], params["required"], params["timeout"], may_write=not module.check_mode
            )
        except LeasesBlockedError as error:
            warning = f"Kubelets were not checked, because {error} Run diagnose_cluster."
            return {"changed": False, "nodes": asdict(restore_leftovers.Nodes((), (), (), ())), "warnings": [warning]}
        if params["clear"] and not module.check_mode:
            for name in found.stale:
                client.delete(object_path("nodes", name))
    if set(params["required"]) & {*found.silent, *found.missing}:
        raise KubeopsError(
            "some kubelets are not reporting to the API server",
            seen=f"not reporting: {', '.join(found.silent) or 'none'}; "
            f"no Node object: "
            f"{', '.join(found.missing) or 'none'}",
            fix="on those nodes, run systemctl restart kubelet to register them again, and check journalctl -u kubelet",
            details={"nodes": asdict(found)},
        )
    return {"changed": bool(params["clear"] and found.stale), "nodes": asdict(found)}


def main() -> None:
    """Entry point."""
    options = {
        "nodes": {"type": "list", "elements": "str", "required": True},
        "clear": {"type": "bool", "default": False},
        "required": {"type": "list", "elements": "str", "default": []},
        "timeout": {"type": "int", "default": 120},
    }
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
