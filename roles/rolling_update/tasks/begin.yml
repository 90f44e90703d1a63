# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse unusable hooks and maintenance windows
  kubeops.cluster.role_plan: {function: "upgrade/upgrade.py:refuse_request"}
  run_once: true

- name: Take the cluster lock
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:lock"}
  run_once: true

# A malformed file or a missing module must fail now, not in the middle of a run.
- name: Check the syntax of the hooks
  ansible.builtin.include_tasks:
    file: "{{ item.value }}"
    apply:
      when: false
  loop: "{{ upgrade_cluster_hooks | dict2items }}"
  loop_control:
    label: "{{ item.key }}"

# A section `always` cannot see whether its block has failed.
- name: Count the run as failed until it has ended
  ansible.builtin.set_fact: {__rolling_update_result: failed}
  run_once: true
