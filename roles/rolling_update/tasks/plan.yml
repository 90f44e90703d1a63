# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find nodes that an interrupted run has left half changed
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: find_unfinished}
  when: "'find_unfinished' in __rolling_update_stages"

# Such a node may be broken, so it comes before the gates of the plan.
- name: Finish them
  when: not ansible_check_mode
  any_errors_fatal: true
  block:
    - name: Finish the nodes that are half changed, one at a time
      ansible.builtin.include_tasks: node.yml
      loop: "{{ __rolling_update_unfinished | batch(1) | select('contains', inventory_hostname) | list }}"
      loop_control:
        loop_var: __rolling_update_batch
      vars:
        __rolling_update_resumes: true
        upgrade_cluster_group: "{{ 'control_plane' if inventory_hostname in groups['control_plane'] else 'workers' }}"
        upgrade_cluster_hop: {kind: "{{ __rolling_update_operation }}", from: "", to: ""}

- name: Plan what remains
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: plan}

# plan_upgrade_dest and plan_upgrade_fail let a plan pass that refuses; a run never does.
- name: Refuse an unsafe plan
  kubeops.cluster.role_plan: {function: "upgrade/refused_plan.py:refuse"}
  run_once: true
  when: not plan_upgrade_result.allowed
