# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the hook before_group
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_group }}"
  when: upgrade_cluster_hooks.before_group is defined

# A worker that fails does not end the run. check_health.yml counts such workers before the next batch.
- name: Workers of this group
  any_errors_fatal: false
  block:
    - name: Drain and change workers, batch by batch
      ansible.builtin.include_tasks: turns.yml
      vars:
        __rolling_update_batches: "{{ __rolling_update_group.batches }}"

- name: Run the hook after_group
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_group }}"
  when: upgrade_cluster_hooks.after_group is defined
