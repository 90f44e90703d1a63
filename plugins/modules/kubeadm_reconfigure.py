#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubeadm_reconfigure module: applies changed settings to a running node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_reconfigure
short_description: Apply changed settings to a running node (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Has kubeadm generate this node's files in a temporary directory, and compares them with the live static pod
    manifests, the kubelet's files, kubeadm's ConfigMaps and the certificate that the API server serves.
  - Has the node's kubelet and etcd validate their new settings first, also in check mode.
  - Writes only what differs, one component at a time, and waits until each is healthy with the new settings. A
    component that does not become healthy is rolled back. kubeadm's ConfigMaps, which joining nodes read, are written
    last.
  - Restarts nothing while another control plane node is not ready, and restarts no etcd member if etcd would lose
    quorum.
  - If this node's API server is down, the files of the components that are down are compared and replaced without it.
  - Run it on one control plane node at a time (C(throttle) set to 1). Every node is compared separately, so an
    interrupted run can be repeated.
  - Refuses to change settings that are fixed at cluster creation (stacked or external etcd, service and pod subnet, DNS
    domain, cgroup driver), and to disable encryption at rest.
  - Names removed from O(cluster.extra_sans) stay in the certificate until it is regenerated for another reason.
  - See U(https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-reconfigure/), which this automates.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.kubeadm.cluster
  - kubeops.cluster.kubeadm.node
  - kubeops.cluster.kubeadm.lock
options:
  role:
    description:
      - The role of the node. On a worker, only the kubelet is checked. Its configuration is compared with the
        cluster's, and its flags with O(node).
    type: str
    choices: [control_plane, worker]
    required: true
  cluster:
    required: false
  extra:
    description:
      - Workers only. Additional fields by kubeadm document kind, as used for the join. C(nodeRegistration) in
        C(JoinConfiguration) determines the kubelet flags.
    type: dict
    default: {}
  kubelet_config_pending:
    description:
      - Workers in check mode only. Whether a control plane node reported in the same run that it would upload a new
        kubelet configuration (RV(kubelet_config_changed)), which the worker would then apply.
    type: bool
    default: false
  revive_only:
    description:
      - Control plane nodes only. Whether to stop as soon as the API server responds again. The cluster's settings can
        only be read then, and without them, settings that O(cluster) does not have would be removed.
    type: bool
    default: false
  keep_kubelet_flags:
    description:
      - Whether to keep flags of the live kubelet that O(node) does not have.
    type: bool
    default: false
  recreate_addons:
    description:
      - Control plane nodes only. Whether to recreate a deleted Deployment or DaemonSet of an add-on in O(cluster).
        Other deleted objects of an add-on that still runs are always recreated.
    type: bool
    default: false
  patch_files:
    description:
      - The kubeadm patches, each with C(path) and C(content). Check mode reads these instead of O(node.patches).
    type: list
    elements: dict
    default: []
  drain:
    description:
      - What to do if the kubelet's CPU or memory manager needs a drained node, and the node is not drained.
      - C(refuse) fails. C(request) applies no setting, and returns RV(needs_drain). C(done) applies the settings,
        because the caller has just drained the node.
    type: str
    choices: [refuse, request, done]
    default: refuse
  manual:
    description:
      - Control plane nodes only. Settings that were added manually to the static pod manifests, as found by
        M(kubeops.cluster.live_settings). A manifest that differs only by these is kept. Any other change to the same
        component is refused.
    type: dict
    default: {}
  accept_losses:
    description:
      - Whether the first change to a node that someone else configured may remove settings that protect something.
    type: bool
    default: false
  shared_kubelet:
    description:
      - Workers only. Digests of the cluster's kubelet settings at the start of the run, from
        M(kubeops.cluster.live_settings). A change of a setting that the node shared with the cluster is no loss.
    type: dict
    default: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
kubelet_config_changed:
  description: Whether the cluster-wide kubelet configuration changed, or would change.
  returned: success
  type: bool
needs_drain:
  description: Whether the caller must drain the node, and then run the module with O(drain=done).
  returned: if the node was compared
  type: bool
needs_uncordon:
  description: Whether the caller must uncordon the node after that drain, or after one of an interrupted run.
  returned: if the node was compared
  type: bool
"""

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._modules import kubeadm_reconfigure


def main() -> None:
    """Entry point."""
    needs = [("role", "control_plane", ["cluster"])]
    module = PrivateModule(kubeadm_reconfigure.OPTIONS, required_if=needs, supports_check_mode=True)
    run_module(module, kubeadm_reconfigure.run)


if __name__ == "__main__":
    main()
