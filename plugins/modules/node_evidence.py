#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The module node_evidence: collects evidence for a diagnosis."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_evidence
short_description: Collect troubleshooting evidence on a node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Collects evidence for C(diagnose_cluster). This includes facts of M(kubeops.cluster.node_facts), errors from logs,
    exited containers, invalid or expiring certificates, etcd members and alarms, cgroup drivers, firewall rules and the
    CNI configuration.
  - On a control plane node whose API server is ready, it also reads Nodes, system pods, certificate signing requests
    and Services without endpoints.
  - Every check has a timeout of a few seconds. The evidence contains no secrets. The module changes nothing.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  peers:
    description: Hosts to test TCP connections to, as in M(kubeops.cluster.reachability).
    type: list
    elements: dict
    default: []
    suboptions:
      host:
        description: Name of the peer in the result.
        type: str
        required: true
      address:
        description: IP address or DNS name of the peer.
        type: str
        required: true
      ports:
        description: TCP ports to connect to.
        type: list
        elements: int
        required: true
  reference_time:
    description: The time on the controller, in seconds since the epoch. V(0) skips the clock check.
    type: float
    default: 0
  group:
    description: The node's inventory group, which says what files it should have. Without it, they are not checked.
    type: str
    choices: [control_plane, workers]
  endpoint:
    description: The control plane endpoint, as C(HOST:PORT).
    type: str
    default: ""
  earlier:
    description: URLs of other API servers. If one of them works, the checks of the whole cluster are left to its node.
    type: list
    elements: str
    default: []
  watch:
    description: Whether to test a watch through O(endpoint). With V(false), an earlier call has, and it has lasted.
    type: bool
    default: true
  read:
    description:
      - What to read. The action plugin of M(kubeops.cluster.node_repair) uses all values but V(evidence).
      - V(reference) is the stored configuration and the manifests of a healthy control plane node. V(live) adds what
        M(kubeops.cluster.live_settings) reads. Both can contain secrets.
      - V(runtime) is the facts about the container runtime. V(differences) compares the files of failing components.
    type: str
    choices: [evidence, live, reference, runtime, differences]
    default: evidence
  content:
    description: What to compare, and with which settings. The action plugin sets it.
    type: dict
    default: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from contextlib import suppress
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner

# Ansible packs each module once in a run, which takes longer than most calls. So all of the diagnosis reads through
# this module, and each function imports only its own code.
# ruff: noqa: PLC0415


def evidence(module: AnsibleModule) -> dict[str, Any]:
    """The symptoms."""
    from ..module_utils._health.diagnosis import node
    from ..module_utils._operations.repair import survey

    runner, options = Runner(module), module.params
    found = node.collect(runner, options, survey=lambda: survey.collect(runner, options["group"], options["endpoint"]))
    return {"evidence": found}


def live(module: AnsibleModule) -> dict[str, Any]:
    """The settings of the running cluster, and this node's reference if it can be read."""
    from ..module_utils._kubeadm import live_settings_probe

    found = {"live": live_settings_probe.probe(Runner(module), manual=bool(module.params["content"].get("manual")))}
    with suppress(KubeopsError, OSError):  # a comparison that needs it asks again, and reports the error
        found.update(of_peer(module))
    return found


def of_peer(_module: AnsibleModule) -> dict[str, Any]:
    """What another node's files are generated from."""
    from ..module_utils._operations.repair import reference

    return {"content": reference.read()}


def runtime(module: AnsibleModule) -> dict[str, Any]:
    """The facts that the runtime's configuration depends on, and that are too slow to read on every node."""
    from ..module_utils._health.node_facts import probe_node

    return {"facts": probe_node(Runner(module), ("arch", "binaries", "runtime"))}


def differences(module: AnsibleModule) -> dict[str, Any]:
    """How files differ from what they should be."""
    from ..module_utils._operations.repair import comparison

    return comparison.compare(module, module.params["content"], code_of)


def code_of(name: str) -> Any:
    """The code of a module that writes a component's files. Ansible sends only what an import statement names."""
    if name == "load_balancer":
        from ..module_utils._modules import load_balancer

        return load_balancer
    from ..module_utils._modules import cni_bridge, managed_files, node_settings

    return {"cni_bridge": cni_bridge, "managed_files": managed_files, "node_settings": node_settings}[name]


READS = {"evidence": evidence, "live": live, "reference": of_peer, "runtime": runtime, "differences": differences}
PEER: dict[str, Any] = {
    "host": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
    "ports": {"type": "list", "elements": "int", "required": True},
}
OPTIONS: dict[str, Any] = {
    "peers": {"type": "list", "elements": "dict", "default": [], "options": PEER},
    "reference_time": {"type": "float", "default": 0.0},
    "group": {"type": "str", "choices": ["control_plane", "workers"]},
    "endpoint": {"type": "str", "default": ""},
    "earlier": {"type": "list", "elements": "str", "default": []},
    "watch": {"type": "bool", "default": True},
    "read": {"type": "str", "choices": list(READS), "default": "evidence"},
    "content": {"type": "dict", "default": {}},
}


def main() -> None:
    """Parse options and run."""
    module = PrivateModule(OPTIONS, supports_check_mode=True)
    run_module(module, lambda given: {"changed": False, **READS[given.params["read"]](given)})


if __name__ == "__main__":
    main()
