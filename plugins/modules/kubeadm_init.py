#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubeadm_init module: bootstraps the first control plane."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_init
short_description: Bootstrap the first control plane node with kubeadm init
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Detects the state of the node (absent, partial or complete) from several markers, and runs C(kubeadm init) only if
    there is no cluster yet.
  - An initialized control plane node is not changed. M(kubeops.cluster.kubeadm_reconfigure) applies changed settings.
  - Refuses if another API server is running at the endpoint. Also refuses to reset a node whose etcd has other members
    or is not responding.
  - In check mode, runs C(kubeadm init --dry-run) on a new node to report what kubeadm would reject.
options:
  settle_etcd:
    description:
      - Start stacked etcd with flags that prevent it from bootstrapping a new cluster after a disk loss. Use it if more
        control plane nodes will join.
      - Needs C(ctr), C(docker) or C(podman) to read the etcd image. RV(kubernetes.etcd_settled) says whether it worked.
      - Has no effect if any part of the phases C(preflight), C(certs) or C(etcd) is skipped.
    type: bool
    default: false
    version_added: 1.2.0
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.cluster
  - kubeops.cluster.kubeadm.node
  - kubeops.cluster.kubeadm.partial
  - kubeops.cluster.kubeadm.confirmed
  - kubeops.cluster.kubeadm.lock
seealso:
  - module: kubeops.cluster.kubeadm_join
  - name: kubeadm init
    description: The phases of kubeadm init.
    link: https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-init/
"""

EXAMPLES = r"""
- name: Bootstrap the first control plane node
  kubeops.cluster.kubeadm_init:
    cluster:
      version: 1.36.3
      endpoint: 192.0.2.100:8443
      pod_subnet: 10.244.0.0/16
    node:
      name: cp1
      ip: 192.0.2.1
      cri_socket: unix:///run/containerd/containerd.sock
"""

RETURN = r"""
plan:
  description: The steps. Empty on a complete control plane node.
  returned: success
  type: list
  elements: dict
  contains:
    action:
      description: What is done.
      type: str
      sample: init
    target:
      description: The node's name.
      type: str
      sample: cp1
    reason:
      description: Why the step is needed.
      type: str
      sample: Kubernetes is not set up on this node
refusals:
  description: Always empty, because a refusal fails the task.
  returned: success
  type: list
  elements: dict
phases:
  description: kubeadm's phases, in order.
  returned: when kubeadm ran
  type: list
  elements: dict
  contains:
    name:
      description: Name of the phase.
      type: str
      sample: certs
    seconds:
      description: How long it took.
      type: float
      sample: 1.2
kubernetes:
  description: The last observed state of the node, as in C(kubeops_node.kubernetes).
  returned: success
  type: dict
  contains:
    state:
      description: V(absent), V(partial) or V(complete).
      type: str
      sample: complete
    role:
      description: V(control_plane) or V(worker); empty if Kubernetes is absent.
      type: str
      sample: control_plane
    evidence:
      description: The observations that led to this state.
      type: list
      elements: str
    markers:
      description: The files and API objects that the state is derived from, and whether each exists.
      type: dict
    node_name:
      description: Name of the Node in the kubelet's credentials.
      type: str
      sample: cp1
    server:
      description: URL of the API server that the kubelet uses.
      type: str
      sample: https://192.0.2.11:6443
    cluster_ca:
      description: Hash of the cluster CA's public key, the same on all nodes of a cluster.
      type: str
    api_ready:
      description: Whether this node's API server is ready; V(null) if it has none.
      type: bool
    kubelet_healthy:
      description: Whether the kubelet is healthy; V(null) if it is not configured.
      type: bool
    components:
      description: C(image) and C(version) of each static pod, by name.
      type: dict
    made_with:
      description: Settings that cannot be changed after the cluster is created, such as its subnets.
      type: dict
    api_server_files:
      description: Fingerprints of the API server's files from the inventory, by path. They ignore the order of keys.
      type: dict
    etcd_member:
      description: Whether this node is an etcd member; V(null) without stacked etcd, or if no member responds.
      type: bool
    etcd_settled:
      description: Whether etcd would exit on an empty disk instead of bootstrapping a new cluster; V(null) without
        stacked etcd.
      type: bool
    hardening:
      description: The node's hardening profile.
      type: str
    kubespray:
      description: Whether Kubespray installed the kubelet.
      type: bool
    duplicate_manifests:
      description: Static pods that have more than one manifest.
      type: list
      elements: dict
failed_phase:
  description: The kubeadm phase that failed.
  returned: when kubeadm failed
  type: str
  sample: preflight
likely_cause:
  description: The likely cause. Empty if it is unknown.
  returned: when kubeadm failed
  type: str
evidence:
  description: The state of the node after the failure.
  returned: when kubeadm failed
  type: dict
  contains:
    kubelet_healthy:
      description: Whether the kubelet is healthy; V(null) if it is not configured yet.
      type: bool
    kubelet_log:
      description: The last errors in the kubelet's journal.
      type: list
      elements: str
    dead_container:
      description: The system container that exited last. Empty if none did.
      type: dict
      contains:
        name:
          description: Name of the container.
          returned: if a container exited
          type: str
          sample: kube-apiserver
        attempt:
          description: How often it has been restarted.
          returned: if a container exited
          type: int
        log:
          description: The last errors in its log.
          returned: if a container exited
          type: list
          elements: str
"""

from pathlib import Path
from typing import TYPE_CHECKING, Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, refuse
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._host.hardening.probe import recorded
from ..module_utils._host.hardening.profiles import CIS
from ..module_utils._kube.api import admin, config_map_data
from ..module_utils._kubeadm import (
    act,
    argspec,
    command,
    config,
    encryption,
    first_member,
    generate,
    journal,
    plan,
    probe,
    safety,
)
from ..module_utils._kubeadm.confirmation import require_confirmation

if TYPE_CHECKING:
    from ..module_utils._core.node_model import Kubernetes


def main() -> None:
    """Parse options and run."""
    module = PrivateModule(
        argument_spec={
            "cluster": {"type": "dict", "required": True, "options": argspec.CLUSTER},
            "node": {"type": "dict", "required": True, "options": argspec.NODE},
            "settle_etcd": {"type": "bool", "default": False},
            "on_partial": argspec.ON_PARTIAL,
            **argspec.CONFIRMED,
            "lock_timeout": journal.LOCK_TIMEOUT,
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, act, verify, while holding the node's lock."""
    runner = Runner(module)
    cluster, node = argspec.cluster(module.params["cluster"]), argspec.node(module.params["node"])
    with journal.exclusive(module.params["lock_timeout"]):
        observed = probe.probe_kubernetes(runner)
        planned = plan.plan_init(observed, node.name, module.params["on_partial"])
        require_confirmation(observed, planned, module.params["confirm"], module.params["cluster_name"])
        refuse(planned.refusals)
        if not planned.changed:
            return {**planned.as_result(), "kubernetes": observed}
        safety.require_no_other_cluster(observed, planned, cluster.endpoint)
        if module.check_mode:
            _predict(runner, observed, cluster, node)
            return {**planned.as_result(), "kubernetes": observed}
        return {**planned.as_result(), **_act(module, observed, planned, cluster, node)}


def _predict(runner: Runner, observed: Kubernetes, cluster: config.Cluster, node: config.Node) -> None:
    """Run a dry run if kubeadm and its patches are already on the node."""
    patched = not node.patches or Path(node.patches).is_dir()
    if observed["state"] == "absent" and runner.which("kubeadm") and patched:
        act.dry_run_init(runner, config.init_documents(cluster, node))


def _act(
    module: AnsibleModule, observed: Kubernetes, planned: Plan, cluster: config.Cluster, node: config.Node
) -> dict[str, Any]:
    runner, phases = Runner(module), []
    if planned.steps[0].action == plan.RESET:
        phases += act.reset(runner, node, observed["role"])
    elif plan.leftovers(observed):
        node = act.tolerant(node)
    if cluster.encryption_file:
        encryption.ensure(cluster.encryption_file, audited=recorded() == CIS)
    documents = config.init_documents(cluster, node)
    remaining: first_member.Documents = documents
    warnings: list[str] = []
    if plan.leftovers(observed) and not plan.empties(planned):
        remaining = first_member.resume(runner, documents)
    elif module.params["settle_etcd"]:
        remaining, done, warnings = first_member.prepare(runner, documents)
        phases += done
    phases += act.init(runner, remaining)
    _share_kubelet_config(runner, documents)
    return {"phases": command.describe(phases), "kubernetes": act.verify(runner, "control_plane"), "warnings": warnings}


def _share_kubelet_config(runner: Runner, documents: first_member.Documents) -> None:
    """Remove this host's resolvConf from the kubelet configuration for joining nodes."""
    with admin() as api:
        live = {"kubelet-config": config_map_data(api, "kubelet-config")}
    if generate.shared(live, documents) != live:
        with command.config_file(config.dump(documents)) as path:
            command.run(runner, ["init", "phase", "upload-config", "kubelet", "--config", path], act.TIMEOUT_SECONDS)


if __name__ == "__main__":
    main()
