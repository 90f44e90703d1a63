# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Continue only if all nodes are healthy
  ansible.builtin.include_tasks: check_health.yml

- name: "Install the etcd patch release on {{ __upgrade_cluster_host }}"
  ansible.builtin.include_tasks: replace_static_pods.yml
  vars:
    __upgrade_cluster_pods: {state: etcd_patched, version: "{{ upgrade_cluster_hop.etcd_patch }}"}
  when: inventory_hostname == __upgrade_cluster_host

- name: Stop if too many requests failed
  ansible.builtin.include_tasks: check_error_budget.yml
