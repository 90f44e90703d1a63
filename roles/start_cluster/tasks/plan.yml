# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Inspect the machines
  kubeops.cluster.node_power:
    state: observed
    etcd: "{{ 'etcd' in group_names }}"
  register: __start_cluster_seen
  ignore_unreachable: true

- name: Fail if no machine is reachable
  kubeops.cluster.role_plan:
    function: power/machines.py:reachable
    per_host: {seen: __start_cluster_seen}
  register: __start_cluster_machines
  run_once: true

- name: Skip unreachable machines
  ansible.builtin.meta: end_host
  when: inventory_hostname in __start_cluster_machines.absent

- name: Read the expiry dates of the certificates
  kubeops.cluster.cert_check:
    groups: "{{ ['control_plane', 'workers', 'etcd'] | select('in', group_names) | list }}"
    reference_time: "{{ now().timestamp() }}"
  register: __start_cluster_checked
  # A node whose certificates cannot be checked is started without a renewal.
  failed_when: false
  when: __start_cluster_seen.services | length > 0

- name: Plan the start
  kubeops.cluster.role_plan:
    function: power/start_cluster.py:plan
    per_host: {seen: __start_cluster_seen, checked: __start_cluster_checked}
  register: __start_cluster_plan
  run_once: true

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: start_cluster
    changes: "{{ __start_cluster_plan.changes }}"
  run_once: true
