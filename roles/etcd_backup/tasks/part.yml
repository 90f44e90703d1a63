# SPDX-License-Identifier: GPL-3.0-or-later
# Runs one backup step, __etcd_backup_part. A failure is recorded and reported at the end.
---
- name: Run this backup step
  any_errors_fatal: false  # it would drop the other hosts before their steps
  block:
    - name: Include the tasks of this backup step
      ansible.builtin.include_tasks: "{{ __etcd_backup_part }}.yml"
  rescue:
    - name: Record the failure of this backup step
      ansible.builtin.set_fact:
        __etcd_backup_failed: "{{ __etcd_backup_failed + [ansible_failed_result.msg | default(ansible_failed_task.name)] }}"
