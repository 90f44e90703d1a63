# SPDX-License-Identifier: GPL-3.0-or-later
# containerd is configured only on a drained node, because Docker Engine may restart with it.
---
- name: Download containerd
  ansible.builtin.include_role: {name: kubeops.cluster.container_runtime}
  vars:
    __container_runtime_replaces: true
    container_runtime_step: download
  when: inventory_hostname in __migrate_cluster_runtime.installs
