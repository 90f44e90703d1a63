# SPDX-License-Identifier: GPL-3.0-or-later
# Runs batch.yml for each of __rolling_update_batches, one after the other.
#
# Ansible starts a process for each task and host, even to skip the task. So a host includes only its own batch. The first
# host includes all, and runs their checks. Ansible runs includes in the order in which it receives them: the throttle
# makes that the order of the first host.
---
- name: Take turns
  throttle: 1
  block:
    - name: Wait for the node's turn
      ansible.builtin.include_tasks:
        file: turn.yml
        apply: {throttle: 0}
      loop: >-
        {{ __rolling_update_batches if inventory_hostname == ansible_play_batch[0]
           else __rolling_update_batches | select('contains', inventory_hostname) | list }}
      loop_control:
        loop_var: __rolling_update_batch
        label: "{{ __rolling_update_batch | first }}"

- name: Act on the last check
  ansible.builtin.import_tasks: after_check.yml
