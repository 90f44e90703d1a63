# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Begin a group of workers
  when: __upgrade_cluster_begins_group
  any_errors_fatal: true
  block:
    - name: Run the hook before_group
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_group }}"
      when: upgrade_cluster_hooks.before_group is defined

- name: Continue only if all nodes are healthy
  ansible.builtin.include_tasks: check_health.yml

# An application may have failed since the last batch, for example during the soak time.
- name: Continue only if the applications respond
  ansible.builtin.include_tasks: check_error_budget.yml
  when: upgrade_cluster_urls is truthy

- name: "Upgrade the kubelet of {{ __upgrade_cluster_batch | join(' and ') }}"
  ansible.builtin.include_tasks: upgrade_node.yml
  when: inventory_hostname in __upgrade_cluster_batch

- name: Stop if too many requests failed
  ansible.builtin.include_tasks: check_error_budget.yml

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

- name: End a group of workers
  when: __upgrade_cluster_ends_group
  any_errors_fatal: true
  block:
    - name: Run the hook after_group
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_group }}"
      when: upgrade_cluster_hooks.after_group is defined
