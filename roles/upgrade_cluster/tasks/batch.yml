# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Continue only if all nodes are healthy
  ansible.builtin.include_tasks: stop.yml

- name: "Upgrade the kubelet of {{ __upgrade_cluster_batch | join(' and ') }}"
  ansible.builtin.include_tasks: kubelet.yml
  when: inventory_hostname in __upgrade_cluster_batch

- name: Stop if too many requests failed
  ansible.builtin.include_tasks: budget.yml

- name: Wait before the next batch
  ansible.builtin.wait_for:
    timeout: "{{ upgrade_cluster_soak }}"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true
  when:
    - upgrade_cluster_soak | int > 0
    - upgrade_cluster_group != 'control_plane'
    - not ansible_check_mode
