# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse unusable hooks and maintenance windows
  kubeops.cluster.role_plan: {role: upgrade_cluster_request}

- name: Take the cluster lock
  kubeops.cluster.node_step: {name: lock}
  run_once: true

# A malformed file or a missing module must fail now, not in the middle of an upgrade.
- name: Check the syntax of the hooks
  ansible.builtin.include_tasks:
    file: "{{ item.value }}"
    apply:
      when: false
  loop: "{{ upgrade_cluster_hooks | dict2items }}"
  loop_control:
    label: "{{ item.key }}"

- name: Plan and upgrade
  ansible.builtin.include_tasks: forward.yml
  when: __upgrade_cluster_mode != 'rollback'

- name: Roll back a trial
  when: __upgrade_cluster_mode == 'rollback'
  any_errors_fatal: true
  block:
    - name: Roll back the control plane
      ansible.builtin.include_tasks: rollback.yml

    # Only now, because the API may have been down.
    - name: Read settings that the inventory does not have
      ansible.builtin.include_role:
        name: kubeops.cluster.preflight
        tasks_from: live_settings

    - name: Verify the cluster after the rollback
      ansible.builtin.include_tasks: verify_trial.yml
  always:
    - name: Release the cluster lock
      kubeops.cluster.node_step: {name: unlock}
      run_once: true
