#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubeadm_join module: joins the node with the credentials from the action plugin."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_join
short_description: Join a node to the cluster with kubeadm join
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Detects the state of the node (absent, partial or complete) from several markers, and runs C(kubeadm join) only if
    the node has not joined yet.
  - The action plugin generates a bootstrap token, and for a control plane node a certificate key, on the controller. It
    registers them through the first healthy host in the C(control_plane) group, for this node and a few minutes only.
    It revokes them after the join, whether or not the join succeeded.
  - No secret appears in a command line, result, fact or log. The join configuration is a file on tmpfs that only root
    can read, and is removed afterwards.
  - etcd quorum is checked before a control plane node joins.
  - A joining control plane node also gets missing files that the other API servers read, such as audit policies.
    After the join, it gets the static pod kube-vip of the node that issued the credentials, unless it has one.
  - A node whose kubelet or kubeadm has a newer minor version than the API servers is refused.
  - With O(on_partial=reset), the node is first removed from the cluster. With O(on_partial=resume), the Node object and
    its pods stay, and the Node is only marked as not Ready. The kubelet is stopped for that, but only after the join
    credentials were issued. An etcd member that is already a voting member is kept.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.node
  - kubeops.cluster.kubeadm.partial
  - kubeops.cluster.kubeadm.confirmed
  - kubeops.cluster.kubeadm.lock
options:
  role:
    description: The role of the node.
    type: str
    choices: [control_plane, worker]
    required: true
  token_minutes:
    description: Minutes after which the credentials expire if they are not revoked.
    type: int
    default: 15
  encryption_file:
    description: Where a joining control plane keeps its copy of the C(EncryptionConfiguration). Empty means none.
    type: path
    default: ''
  extra:
    description:
      - Additional fields by document kind. C(JoinConfiguration) is used.
      - A control plane node also takes C(timeouts.controlPlaneComponentHealthCheck) from C(InitConfiguration).
    type: dict
    default: {}
  after:
    description:
      - Control planes that join in the same task and come before this one, as P(kubeops.cluster.cluster_nodes#filter)
        returns them. This node starts when each of them is a voting etcd member or has finished the task.
      - Without it, run the task with C(throttle=1) for control planes.
    type: list
    elements: dict
    default: []
  credentials:
    description: Set by the action.
    type: dict
    suboptions:
      endpoint:
        description: The control plane endpoint.
        type: str
        default: ''
      token:
        description: The bootstrap token.
        type: str
        default: ''
      ca_cert_hashes:
        description: The hashes of the CAs' public keys.
        type: list
        elements: str
        default: []
      ca_certificate:
        description: The CA certificate. With it, the node needs no anonymous access to the ConfigMap C(cluster-info).
        type: str
        default: ''
      certificate_key:
        description: The key of the uploaded control plane certificates.
        type: str
        default: ''
      encryption_config:
        description: The content of O(encryption_file).
        type: str
        default: ''
      files:
        description: The content of files that the control plane components need, by path.
        type: dict
        default: {}
  certificates_dir:
    description: Set by the action. The cluster's C(certificatesDir), to which C(/etc/kubernetes/pki) is linked.
    type: path
    default: ''
    version_added: 1.1.0
  proxy_variables:
    description: Set by the action. Names of the login session's proxy variables that the control plane inherits.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  known:
    description: Set by the action. What the cluster knows of this node, C(node), C(etcd_member) and C(etcd_voter).
    type: dict
  server_version:
    description: Set by the action. The API server's version. A newer minor version of kubelet or kubeadm is refused.
    type: str
    default: ''
  prepare:
    description:
      - Set by the action. Only prepares the node for its removal from the cluster, by recording what begins and
        stopping the kubelet.
    type: bool
    default: false
seealso:
  - module: kubeops.cluster.kubeadm_init
  - module: kubeops.cluster.kubeadm_token
"""

EXAMPLES = r"""
- name: Join as a worker
  kubeops.cluster.kubeadm_join:
    role: worker
    node:
      name: w1
      ip: 192.0.2.11
"""

RETURN = r"""
plan:
  description: The steps, each with its reason. Empty on a complete member.
  returned: success
  type: list
  elements: dict
phases:
  description: kubeadm's phases in order, with the seconds each took.
  returned: when kubeadm ran
  type: list
  elements: dict
control_plane:
  description: The control plane node that issued the join credentials.
  returned: when credentials were requested
  type: str
kubernetes:
  description: The last observed state of the node; the same as C(kubeops_node.kubernetes).
  returned: success
  type: dict
failed_phase:
  description:
    - The kubeadm phase that failed. Returned together with RV(kubeops.cluster.kubeadm_init#module:likely_cause) and
      RV(kubeops.cluster.kubeadm_init#module:evidence).
  returned: when kubeadm failed
  type: str
"""

from pathlib import Path
from typing import TYPE_CHECKING, Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import paths
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, refuse
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import (
    act,
    anonymous_access,
    argspec,
    certificates_dir,
    command,
    component_files,
    config,
    encryption,
    journal,
    plan,
    probe,
)
from ..module_utils._kubeadm.confirmation import require_confirmation
from ..module_utils._network.load_balancer import kube_vip_copy

if TYPE_CHECKING:
    from ..module_utils._core.node_model import Kubernetes

_SECRET = {"type": "str", "default": "", "no_log": True}
# Only the secrets are no_log: ansible-core 2.22 would mask the endpoint in all later output, also in printed commands.
CREDENTIALS = {
    "endpoint": {"type": "str", "default": ""},
    "token": _SECRET,
    "ca_cert_hashes": {"type": "list", "elements": "str", "default": []},
    "ca_certificate": {"type": "str", "default": ""},
    "certificate_key": _SECRET,
    "encryption_config": _SECRET,
    "files": {"type": "dict", "default": {}, "no_log": True},
}


def main() -> None:
    """Parse options and run."""
    module = PrivateModule(
        argument_spec={
            "node": {"type": "dict", "required": True, "options": argspec.NODE},
            "role": {"type": "str", "required": True, "choices": ["control_plane", "worker"]},
            "on_partial": argspec.ON_PARTIAL,
            **argspec.CONFIRMED,
            "lock_timeout": journal.LOCK_TIMEOUT,
            "token_minutes": {"type": "int", "default": 15, "no_log": False},
            "encryption_file": {"type": "path", "default": ""},
            "extra": {"type": "dict", "default": {}},
            "after": {"type": "list", "elements": "dict", "default": []},
            "credentials": {"type": "dict", "options": CREDENTIALS},
            "certificates_dir": {"type": "path", "default": ""},
            "proxy_variables": {"type": "list", "elements": "str", "default": []},
            "known": {"type": "dict"},
            "server_version": {"type": "str", "default": ""},
            "prepare": {"type": "bool", "default": False},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, act, verify, while holding the node's lock."""
    runner, params = Runner(module, module.params["proxy_variables"]), module.params
    known = plan.Known(**params["known"]) if params["known"] else None
    with journal.exclusive(params["lock_timeout"]):
        observed = probe.probe_kubernetes(runner)
        planned = plan.plan_join(observed, params["node"]["name"], params["role"], params["on_partial"], known)
        require_confirmation(observed, planned, params["confirm"], params["cluster_name"])
        result = {**planned.as_result(), "kubernetes": observed}
        if known is None and plan.needs_cluster(planned):
            return {**result, "needs_control_plane": True, "forget": plan.forget(observed, params["on_partial"])}
        refuse(plan.refuse_newer(probe.programs(runner), params["server_version"]) if known else ())
        refuse(planned.refusals)
        if module.check_mode or not planned.changed:
            return result
        if params["prepare"]:
            _prepare(runner, params["role"], observed, planned)
            return result
        return {**result, **_act(runner, params, observed, planned, known)}


def _prepare(runner: Runner, role: str, observed: Kubernetes, planned: Plan) -> None:
    """Stop the node from registering again, and record that: its files alone may look complete to the next run."""
    if plan.leftovers(observed):
        journal.begin(planned.steps[0].action, role)
        act.stop_kubelet(runner)


def _act(
    runner: Runner, params: dict[str, Any], observed: Kubernetes, planned: Plan, known: plan.Known | None
) -> dict[str, Any]:
    node, given = argspec.node(params["node"]), dict(params["credentials"])
    needed = dict(given.get("files") or {})
    pods = {path: needed.pop(path) for path in list(needed) if path.startswith(kube_vip_copy.STEM)}
    manifests = dict(kube_vip_copy.completed(runner, pods, node.address))
    component_files.require(needed)
    phases = []
    if plan.RESET in [step.action for step in planned.steps]:
        phases += act.reset(runner, node, observed["role"])
    elif plan.leftovers(observed):
        node = act.tolerant(node)
    certificates_dir.link(params["certificates_dir"], control_plane=params["role"] == "control_plane")
    if params["encryption_file"]:
        encryption.install(params["encryption_file"], given.pop("encryption_config", ""))
    elif paths.ENCRYPTION in needed:  # a former member may have the file with outdated keys
        encryption.install(paths.ENCRYPTION, needed[paths.ENCRYPTION])
    component_files.install(needed)
    credentials = config.Credentials(**{key: given[key] for key in config.CREDENTIALS if key in given})
    # Without it, the kubelet logs an error every second. Packages create it, but kubeadm does not on a worker.
    Path(paths.MANIFESTS).mkdir(mode=0o700, parents=True, exist_ok=True)
    with anonymous_access.discovery(credentials, given.get("ca_certificate") or "") as complete:
        document = config.join_document(node, complete, params["role"] == "control_plane", params["extra"])
        if plan.keeps_etcd(observed, planned, known):
            document = act.without_etcd(runner, document)
        phases += act.join(runner, document, params["role"], lambda: kube_vip_copy.install(manifests))
    joined = act.verify(runner, params["role"])
    act.remove_startup_flag()
    return {"phases": command.describe(phases), "kubernetes": joined}


if __name__ == "__main__":
    main()
