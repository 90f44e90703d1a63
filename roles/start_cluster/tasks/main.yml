# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan
  ansible.builtin.import_tasks: plan.yml

# All together: a control plane that runs for minutes without its workers evicts their pods.
- name: Start etcd and the kubelets
  kubeops.cluster.node_power:
    state: started
    renewing: "{{ inventory_hostname in __start_cluster_plan.expired }}"
    etcd: "{{ 'etcd' in group_names }}"

# After the start, because a rescue of etcd needs the kubelets.
- name: Require enough machines for a quorum
  kubeops.cluster.role_plan:
    function: power/start_cluster.py:require_quorum
    inputs: {absent: "{{ __start_cluster_machines.absent }}"}
  run_once: true

- name: Renew expired certificates
  ansible.builtin.include_tasks: certificates.yml
  when: __start_cluster_plan.expired | length > 0 and not ansible_check_mode

- name: Verify the cluster
  ansible.builtin.include_tasks: verify.yml
  when: ('control_plane' in group_names or 'workers' in group_names) and not ansible_check_mode
