#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module restored_cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: restored_cluster
short_description: Bring restored data up to date with the machines (internal)
version_added: 1.2.0
author: kubeops.cluster contributors (@kubeops)
description:
  - A snapshot also has the CAs, the endpoint, the version, the settings and the nodes of its time. The machines keep
    theirs, so a restore updates these objects.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.etcd
options:
  state:
    description:
      - V(observed) reads the files of a control plane node, and the cluster if its API server responds.
      - V(saved) also keeps that, O(revoked) and O(network) in a file, and V(absent) removes the file.
      - V(trusted) writes the CAs into etcd, and deletes O(revoked). The API servers must be stopped.
      - V(kept) writes the saved objects of Cilium into etcd, if its image or API address differs there.
      - V(updated) changes the other objects through this node's API server.
      - V(ready) deletes the Nodes in O(stale), and waits for CoreDNS and kube-proxy on O(nodes).
      - V(repaired) updates the CiliumNodes and CiliumEndpoints that have an old address.
      - V(verified) waits until this node reaches O(targets).
    type: str
    choices: [observed, saved, trusted, kept, updated, ready, repaired, verified, absent]
    default: observed
  machines:
    description: The values of RV(machine) that all control plane nodes share.
    type: dict
    default: {}
  nodes:
    description: Names of the inventory's nodes for V(updated), and of those that are alive for V(ready).
    type: list
    elements: str
    default: []
  control_planes:
    description: Names of the control plane nodes.
    type: list
    elements: str
    default: []
  stale:
    description: Names of the Nodes to delete.
    type: list
    elements: str
    default: []
  revoked:
    description: The keys in etcd of bootstrap tokens and bindings that were deleted since the snapshot.
    type: list
    elements: str
    default: []
  network:
    description: The parts of the network that the restore must update, each with a hash of its options.
    type: dict
    default: {}
  targets:
    description: C(dns_address), C(api_address) and C(pod), as for M(kubeops.cluster.node_paths).
    type: dict
    default: {}
  timeout:
    description: Seconds for each wait.
    type: int
    default: 180
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
machine:
  description: This node's C(version), C(endpoint), C(ca), C(front_proxy_ca) and C(cgroup_driver).
  returned: with V(observed) and V(saved)
  type: dict
installed:
  description: This node's pod network, pod subnet and runtime socket, and the record of an unfinished migration.
  returned: with V(observed) and V(saved)
  type: dict
before:
  description:
    - The names of the cluster's C(nodes), hashes of its C(settings), and whether they are C(saved).
    - C(access) has the keys in etcd of its bootstrap tokens, users' bindings and namespaces.
    - C(revoked) and C(network) are what an unfinished restore has saved.
    - C(dns_cache) says whether the kubelet uses the DNS cache.
    - C(network_policies) says whether the NetworkPolicy controller has run on the node.
    - C(node_networks) has the pod CIDRs of each Node, and whether a migration has labelled it.
    - C(cilium) has the C(version) of a Cilium that the restore can keep, and whether it runs C(without_proxy).
    - C(uid) is that of the namespace C(kube-system).
  returned: with V(observed) and V(saved)
  type: dict
unregistered:
  description: Nodes whose kubelets must restart, because their Node objects are new or missing.
  returned: with V(updated)
  type: list
  elements: str
removed:
  description: Nodes of the snapshot that the cluster did not have before the restore.
  returned: with V(updated)
  type: list
  elements: str
targets:
  description: The addresses of the Services to test, and a pod of each node. Empty if there is nothing to test.
  returned: with V(ready)
  type: dict
"""

from functools import partial
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, files
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan
from ..module_utils._core.runner import Runner
from ..module_utils._etcd import argspec
from ..module_utils._etcd.gateway import first_answer
from ..module_utils._kubeadm.privileged import privileged
from ..module_utils._network.cni import policy_manifest
from ..module_utils._operations.restored import (
    access,
    before,
    cilium,
    cilium_endpoints,
    cilium_nodes,
    installed,
    nodes,
    trust,
    update,
    verify,
)
from ..module_utils._operations.restored.model import Machines, digest


def _observed(module: AnsibleModule) -> dict[str, Any]:
    found, saving = before.current(), module.params["state"] == "saved"
    if saving and not module.check_mode:
        before.save(found, module.params["revoked"], module.params["network"])
    hashes = {name: digest(text) for name, text in found.settings.items()}
    summary = {"nodes": sorted(found.nodes), "settings": hashes, "saved": bool(before.saved().nodes)}
    keys = {"access": list(found.access), "revoked": before.revoked(), "uid": found.uid}
    network: dict[str, Any] = {"network": before.network(), "dns_cache": before.uses_dns_cache()}
    network["network_policies"] = Path(policy_manifest.STATE).exists()
    network["cilium"] = {key: found.cilium[key] for key in ("version", "without_proxy") if key in found.cilium}
    network["node_networks"] = {name: nodes.network(node) for name, node in found.nodes.items()}
    return {
        "changed": saving,
        "machine": vars(before.machine()),
        "installed": installed.observe(),
        "before": {**summary, **keys, **network},
    }


def _trusted(module: AnsibleModule) -> dict[str, Any]:
    """The API servers must start even if this fails, as with a full etcd."""
    left, deleted = list(module.params["revoked"]), False
    try:
        etcd, _members = first_answer(argspec.gateways(module.params))
        while left and not module.check_mode:
            deleted |= etcd.delete(left[-1].encode())
            left.pop()
        values = trust.outdated(etcd, Machines(**module.params["machines"]))
        for key, value in () if module.check_mode else values.items():
            etcd.put(key, value)
    except KubeopsError as error:
        warnings = [f"Pods that start now may read the snapshot's CA, because {error}"]
        warnings += [f"Revoked access is back. Delete the {access.object_of(key)}." for key in left]
        return {"changed": deleted, "warnings": warnings}
    return {"changed": deleted or bool(values)}


def _kept(module: AnsibleModule) -> dict[str, Any]:
    """A failure must not keep the API servers stopped."""
    saved = before.saved().cilium
    if module.check_mode or not saved:
        return {"changed": False}
    try:
        return {"changed": clock.watch(lambda: cilium.keep(cilium.etcd(), saved), lambda _changed: True, 30)}
    except KubeopsError as error:
        return {"changed": True, "warnings": [f"Cilium may return to the snapshot's version, because {error}"]}


def _updated(module: AnsibleModule) -> dict[str, Any]:
    given, earlier = module.params, before.saved()
    with privileged() as api:
        plan = partial(
            update.plan, Runner(module), api, earlier, Machines(**given["machines"]), given["control_planes"]
        )
        planned = Plan(steps) if (steps := before.pending()) else clock.watch(plan, bool, given["timeout"])
        members = update.members(api, earlier, planned.steps, given["nodes"])
        if not module.check_mode:
            before.begin(planned.steps)
            update.act(api, planned.steps, given["timeout"])
    return {**planned.as_result(), **members}


def _ready(module: AnsibleModule) -> dict[str, Any]:
    given, planned = module.params, update.removal(module.params["stale"])
    if module.check_mode:
        return {**planned.as_result(), "targets": {}}
    with privileged() as api:
        update.act(api, planned.steps, given["timeout"])
        return {**planned.as_result(), "targets": verify.addons(api, given["nodes"], given["timeout"])}


def _repaired(module: AnsibleModule) -> dict[str, Any]:
    with privileged() as api:
        repairs = (cilium_nodes.restart, cilium_endpoints.replace) if cilium.agents(api) else ()
        plans = [repair(api, module.params["timeout"], module.check_mode) for repair in repairs]
    return Plan(tuple(step for planned in plans for step in planned.steps)).as_result()


def _verified(module: AnsibleModule) -> dict[str, Any]:
    verify.services(module.params["targets"], module.params["timeout"])
    return {"changed": False}


def _absent(module: AnsibleModule) -> dict[str, Any]:
    present = files.read_bytes(before.FILE) is not None
    if present and not module.check_mode:
        files.remove(before.FILE)
    return {"changed": present}


STATES = {
    "observed": _observed,
    "saved": _observed,
    "trusted": _trusted,
    "kept": _kept,
    "updated": _updated,
    "ready": _ready,
    "repaired": _repaired,
    "verified": _verified,
    "absent": _absent,
}


def main() -> None:
    """Parse options and run."""
    options = {
        **argspec.CONNECTION,
        "state": {"type": "str", "choices": list(STATES), "default": "observed"},
        "machines": {"type": "dict", "default": {}},
        "nodes": {"type": "list", "elements": "str", "default": []},
        "control_planes": {"type": "list", "elements": "str", "default": []},
        "stale": {"type": "list", "elements": "str", "default": []},
        "revoked": {"type": "list", "elements": "str", "default": []},
        "network": {"type": "dict", "default": {}},
        "targets": {"type": "dict", "default": {}},
        "timeout": {"type": "int", "default": 180},
    }
    module = AnsibleModule(options, supports_check_mode=True)
    run_module(module, STATES[module.params["state"]])


if __name__ == "__main__":
    main()
