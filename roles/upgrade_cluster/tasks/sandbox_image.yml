# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set the sandbox image of the new version
  kubeops.cluster.node_step: {name: upgrade_sandbox_image}
  register: __upgrade_cluster_sandbox

# Not a handler: it must run while this node is drained, before its kubelet restarts.
- name: Restart the container runtime with the new sandbox image  # noqa: no-handler
  kubeops.cluster.node_step: {name: upgrade_runtime_restart}
  when: __upgrade_cluster_sandbox is changed
