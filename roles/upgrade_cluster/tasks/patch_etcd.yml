# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the etcd patch release that the next etcd requires
  ansible.builtin.include_tasks: replace_static_pods.yml
  vars:
    __upgrade_cluster_pods: {state: etcd_patched, version: "{{ upgrade_cluster_hop.etcd_patch }}"}
