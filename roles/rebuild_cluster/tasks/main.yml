# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Require the cluster's name, a backup and every host
  kubeops.cluster.role_plan: {function: "rebuild/plan.py:request"}
  run_once: true

- name: Get the backup
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_fetch, public: true}
  vars:
    __etcd_fetch_snapshot: "{{ kubeops_snapshot | default('', true) }}"

- name: Verify the backup and its keys
  kubeops.cluster.role_plan:
    function: rebuild/backup.py:verified
    inputs:
      path: "{{ etcd_fetch_result.path }}"
  register: __rebuild_cluster_backup
  run_once: true

- name: Look for a later backup, which may have newer keys
  kubeops.cluster.role_plan:
    function: rebuild/history.py:later
    inputs:
      backup: "{{ __rebuild_cluster_backup }}"
  register: __rebuild_cluster_later
  run_once: true

- name: Load the variables of the control plane
  ansible.builtin.include_role: {name: kubeops.cluster.control_plane, tasks_from: variables, public: true}
  run_once: true

- name: Compare the backup with the inventory
  kubeops.cluster.role_plan:
    function: rebuild/plan.py:inventory
    inputs:
      backup: "{{ __rebuild_cluster_backup }}"
      later: "{{ __rebuild_cluster_later }}"
  run_once: true

- name: Look for the old control plane
  kubeops.cluster.kubeadm_rebuild:
    state: observed
    old: "{{ __rebuild_cluster_options.old }}"
    endpoint: "{{ __rebuild_cluster_options.endpoint }}"
    data_dir: "{{ __rebuild_cluster_options.data_dir }}"
    files: "{{ __rebuild_cluster_options.files }}"
    etcd_url: "{{ __rebuild_cluster_options.etcd_url }}"
  vars:
    __rebuild_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'rebuild/options.py:observation',
                backup=__rebuild_cluster_backup) }}
  register: __rebuild_cluster_observed

- name: Refuse while any of it exists, and plan the rebuild
  kubeops.cluster.role_plan:
    function: rebuild/plan.py:decide
    inputs:
      backup: "{{ __rebuild_cluster_backup }}"
      later: "{{ __rebuild_cluster_later }}"
    per_host:
      observed: __rebuild_cluster_observed
  register: __rebuild_cluster
  run_once: true
