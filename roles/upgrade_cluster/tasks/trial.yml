# SPDX-License-Identifier: GPL-3.0-or-later
# Only the static pods of Kubernetes get the new version. After any failure, they are rolled back.
---
- name: Start only if all nodes are healthy
  ansible.builtin.include_tasks: stop.yml
  vars:
    __upgrade_cluster_hop_begun: false

- name: Refuse a trial without every control plane
  kubeops.cluster.role_plan: {role: upgrade_cluster_control_planes}
  run_once: true

- name: Download the new version to the control planes
  ansible.builtin.include_tasks: prefetch.yml
  when: inventory_hostname in groups['control_plane']

- name: Take a snapshot of etcd
  ansible.builtin.include_tasks: snapshot.yml
  when: upgrade_cluster_snapshot | bool

- name: Start the trial on one control plane at a time
  ansible.builtin.include_tasks: trial_node.yml
  loop: "{{ plan_upgrade_result.order.control_planes }}"
  loop_control:
    loop_var: __upgrade_cluster_host
  vars:
    upgrade_cluster_group: control_plane

- name: Verify the trial
  any_errors_fatal: false
  when: not __upgrade_cluster_trial.cause
  block:
    - name: Verify the cluster in the trial
      ansible.builtin.include_tasks: verify_trial.yml
  rescue:
    - name: Record the failed verification
      kubeops.cluster.role_plan: {role: upgrade_cluster_failure}
      register: __upgrade_cluster_trial_failure

- name: Check whether the trial has failed
  kubeops.cluster.role_plan: {role: upgrade_cluster_trial_failure}
  run_once: true
  register: __upgrade_cluster_trial

- name: Roll back the failed trial
  ansible.builtin.include_tasks: rollback.yml
  when: __upgrade_cluster_trial.cause | length > 0

- name: Report the result of the trial
  kubeops.cluster.role_plan:
    role: "upgrade_cluster_trial_{{ 'failed' if __upgrade_cluster_trial.cause else 'started' }}"
  run_once: true
