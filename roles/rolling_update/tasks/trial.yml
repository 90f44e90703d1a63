# SPDX-License-Identifier: GPL-3.0-or-later
# A step that drains no node, and undoes itself if it fails.
---
- name: Start only if all nodes are healthy
  ansible.builtin.import_tasks: check_health.yml

- name: Act on the first check
  ansible.builtin.import_tasks: after_check.yml
  vars:
    __rolling_update_hop_begun: false

- name: Prepare the trial
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: prepare_trial}

- name: Take a snapshot of etcd
  ansible.builtin.include_tasks: snapshot_etcd.yml
  when: upgrade_cluster_snapshot | bool

- name: Stop if too many requests failed
  ansible.builtin.include_tasks: check_error_budget.yml

- name: Start the trial
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: start_trial}
