# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Inspect the machines
  kubeops.cluster.node_power:
    state: observed
    etcd: "{{ 'etcd' in group_names }}"
  register: __stop_cluster_seen
  ignore_unreachable: true
  # The plan decides whether the stop continues without this host.
  any_errors_fatal: false

- name: Fail if no machine is reachable
  kubeops.cluster.role_plan:
    function: power/machines.py:reachable
    per_host: {seen: __stop_cluster_seen}
  register: __stop_cluster_machines
  run_once: true

- name: Skip unreachable machines
  ansible.builtin.meta: end_host
  when: inventory_hostname in __stop_cluster_machines.absent

- name: Read the expiry dates of the certificates
  kubeops.cluster.cert_check:
    groups: "{{ ['control_plane', 'workers', 'etcd'] | select('in', group_names) | list }}"
    reference_time: "{{ now().timestamp() }}"
  register: __stop_cluster_checked
  # The plan then says that the date for the start is unknown.
  failed_when: false
  when: __stop_cluster_seen.services | length > 0

- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ kubeops_cluster_name | default('kubernetes', true) }}"
  register: __stop_cluster_identity
  run_once: true

- name: Plan the stop
  kubeops.cluster.role_plan:
    function: power/stop_cluster.py:plan
    inputs: {cluster: "{{ __stop_cluster_identity }}"}
    per_host: {seen: __stop_cluster_seen, checked: __stop_cluster_checked}
  register: __stop_cluster_plan
  run_once: true

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: stop_cluster
    changes: "{{ __stop_cluster_plan.changes }}"
  run_once: true

- name: Warn of unhealthy storage
  kubeops.cluster.node_drain:
    state: settled
    batches: []
    wait_for: "{{ upgrade_cluster_wait_for | default(omit) }}"
  check_mode: true
  run_once: true
  # The power goes off in any case.
  failed_when: false
  when: __stop_cluster_plan.serving
