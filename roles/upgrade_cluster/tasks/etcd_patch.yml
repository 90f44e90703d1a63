# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Continue only if all nodes are healthy
  ansible.builtin.include_tasks: stop.yml

- name: "Install the etcd patch release on {{ __upgrade_cluster_host }}"
  ansible.builtin.include_tasks: static_pods.yml
  vars:
    __upgrade_cluster_step: upgrade_etcd_patch
  when: inventory_hostname == __upgrade_cluster_host

- name: Stop if too many requests failed
  ansible.builtin.include_tasks: budget.yml
