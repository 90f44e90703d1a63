#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module take_over."""

from __future__ import annotations

DOCUMENTATION = r"""
module: take_over
short_description: Take over what Kubespray installed on a node and in the cluster (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Plans or carries out parts of the playbook C(take_over_cluster), which runs them in a safe order. Without O(parts),
    it only reads Kubespray's settings.
  - State is read from the node or the cluster, so an interrupted part can be run again. Kubespray's files move to
    C(/var/lib/kubeops/kubespray).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.cluster
  - kubeops.cluster.kubeadm.node
  - kubeops.cluster.kubeadm.lock
options:
  parts:
    description:
      - V(timer) disables Kubespray's certificate renewal.
      - V(kubelet) gives the kubelet kubeadm's unit and files, with the same settings.
      - V(binaries) removes the Kubernetes binaries from C(/usr/local/bin), unless that is O(bin_dir).
      - V(proxy) removes nginx-proxy once it has no clients.
      - V(etcd_ca) and V(etcd_ca_key) copy etcd's CA to where the role C(etcd) has it.
      - V(etcd_remains) removes Kubespray's etcd files once the member has that role's unit.
      - V(etcd_files) pulls etcd's image, and issues kubeadm's etcd certificates from the current CA.
      - V(etcd) replaces the etcd service with a static pod, and starts the service again if the pod fails.
      - V(api_server) points the API server at that static pod, or at its client certificate for the group C(etcd).
      - V(clients) points Calico at O(endpoint).
      - V(dns) replaces CoreDNS with kubeadm's, if O(cluster.addons) has it.
      - The last five need a control plane node, O(cluster) and O(node).
    type: list
    elements: str
    choices: [timer, kubelet, binaries, proxy, etcd_ca, etcd_ca_key, etcd_remains, etcd_files, etcd, api_server,
      clients, dns]
    default: []
  cluster:
    required: false
  node:
    required: false
  endpoint:
    description: The new control plane endpoint, as host and port.
    type: str
    default: ''
  old_endpoints:
    description: The endpoints that go away, as host and port.
    type: list
    elements: str
    default: []
  api_port:
    description: The port of the API servers and of nginx-proxy.
    type: int
    default: 6443
  helm_release:
    description: A Helm release whose workloads may use the old endpoints, because the playbook upgrades it.
    type: str
    default: ''
  unit_files:
    description: The content of the kubelet's new unit and drop-in, by path.
    type: dict
    default: {}
  bin_dir:
    description: The directory into which the package source installs the Kubernetes binaries.
    type: path
    default: /usr/local/bin
  service_subnet:
    description: The cluster's Service CIDR. If it is set, RV(found) also describes the cluster.
    type: str
    default: ''
  manual:
    description:
      - Manual edits of the static pod manifests, as found by M(kubeops.cluster.live_settings). It needs O(cluster).
      - If it is set, the module first refuses to lose an edit that the patches lack, or a setting that protects
        something.
    type: dict
  accept_losses:
    description: Whether the node may lose settings that protect something.
    type: bool
    default: false
  patch_files:
    description: The kubeadm patches, each with C(path) and C(content). They are read instead of O(node.patches).
    type: list
    elements: dict
    default: []
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
found:
  description:
    - Kubespray's settings of the C(kubelet), the container C(runtime) and C(etcd), without registry credentials. Each
      is V(null) once it has been taken over.
  returned: O(parts) is empty
  type: dict
  sample: {"kubespray": true, "kubelet": null, "runtime": null, "patches": {}, "timer": false}
"""

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, refuse
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import argspec, by_hand, config, journal, staged_patches
from ..module_utils._modules.kubeadm_reconfigure import with_own_socket
from ..module_utils._operations.endpoint.plan import Wanted
from ..module_utils._operations.take_over import cluster, etcd, etcd_host, node, settings
from ..module_utils._operations.take_over.model import BIN_DIR, Part, Request

PARTS = {**node.PARTS, **etcd_host.PARTS, **etcd.PARTS, **cluster.PARTS}


def main() -> None:
    """Parse options and run."""
    module = PrivateModule(
        {
            "parts": {"type": "list", "elements": "str", "choices": list(PARTS), "default": []},
            "cluster": {"type": "dict", "options": argspec.CLUSTER},
            "node": {"type": "dict", "options": argspec.NODE},
            "endpoint": {"type": "str", "default": ""},
            "old_endpoints": {"type": "list", "elements": "str", "default": []},
            "api_port": {"type": "int", "default": 6443},
            "helm_release": {"type": "str", "default": ""},
            "unit_files": {"type": "dict", "default": {}},
            "bin_dir": {"type": "path", "default": BIN_DIR},
            "service_subnet": {"type": "str", "default": ""},
            "manual": {"type": "dict"},
            "accept_losses": {"type": "bool", "default": False},
            "patch_files": staged_patches.OPTION,
            "lock_timeout": journal.LOCK_TIMEOUT,
        },
        required_together=[("cluster", "node")],
        required_by={"manual": "cluster"},
        supports_check_mode=True,
    )
    run_module(module, run)


def run(module: AnsibleModule) -> dict[str, Any]:
    """Under this node's lock, which the module of a killed run may still hold."""
    params, runner = module.params, Runner(module)
    with journal.exclusive(params["lock_timeout"]), staged_patches.directory("", params["patch_files"]) as staged:
        if not params["parts"]:
            return {"changed": False, "found": _found(runner, params["service_subnet"])}
        request = _request(runner, params, staged)
        if params["manual"] is not None:
            addons, manual = argspec.cluster(params["cluster"]).addons, by_hand.read(params["manual"])
            settings.require_kept(request, addons, manual, accepted=params["accept_losses"])
        plans = [ensure(PARTS[name], request, module.check_mode) for name in params["parts"]]
    steps, diffs = (
        (step for planned in plans for step in planned.steps),
        (diff for planned in plans for diff in planned.diffs),
    )
    return Plan(tuple(steps), diffs=tuple(diffs)).as_result()


def _found(runner: Runner, service_subnet: str) -> dict[str, Any]:
    found = {**node.observe(runner), "etcd": etcd.observe(runner), "etcd_managed": etcd.is_managed()}
    if service_subnet:
        found.update(stacked=Path(etcd.MANIFEST).exists())
        found.update(cluster=cluster.observe(runner, service_subnet))
    return found


def _request(runner: Runner, params: Mapping[str, Any], staged: str) -> Request:
    endpoint = Wanted(params["endpoint"], tuple(params["old_endpoints"]))
    request = Request(runner, endpoint, params["api_port"], unit_files=params["unit_files"], bin_dir=params["bin_dir"])
    if not params["cluster"]:
        if not {*params["parts"]} <= {*node.PARTS, *etcd_host.PARTS}:
            raise KubeopsError("the parts of a control plane node need the options cluster and node")
        return request
    own = with_own_socket(argspec.node(params["node"]))
    own = replace(own, patches=staged or own.patches)
    documents = config.init_documents(argspec.cluster(params["cluster"]), own)
    return replace(request, documents=tuple(documents), address=own.address, helm_release=params["helm_release"])


def ensure(part: Part, request: Request, check_mode: bool) -> Plan:
    """Observe, plan, refuse or act, verify."""
    planned = part.plan(request)
    refuse(planned.refusals)
    if planned.changed and not check_mode:
        part.act(request, planned)
        left = part.plan(request).steps
        if left:
            raise KubeopsError(
                "steps are left after the take-over",
                seen="; ".join(f"{step.action} {step.target}" for step in left),
                fix="run again; if the same steps remain, check whether Kubespray still runs against this cluster",
            )
    return planned


if __name__ == "__main__":
    main()
