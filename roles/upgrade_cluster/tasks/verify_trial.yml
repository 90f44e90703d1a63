# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify the cluster, whose API servers and kubelets may have different versions
  ansible.builtin.include_role:
    name: kubeops.cluster.cluster_verify
  vars:
    cluster_verify_version: ""
    cluster_verify_depth: "{{ upgrade_cluster_verify_depth }}"
