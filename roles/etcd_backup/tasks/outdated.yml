# SPDX-License-Identifier: GPL-3.0-or-later
# For playbooks/common/backup.yml, on control plane and etcd hosts.
---
- name: Read the key IDs of the cluster and of its newest backup
  kubeops.cluster.kubeadm_rebuild:
    state: described
    backup_directory: "{{ etcd_backup_directory }}"
    cluster_name: "{{ etcd_backup_cluster_name }}"
  register: __etcd_backup_described
  # Another host can take the backup.
  ignore_unreachable: true

- name: Decide whether a backup is due
  kubeops.cluster.role_plan:
    function: rebuild/history.py:backup_due
    per_host: {described: __etcd_backup_described}
  register: __etcd_backup_outdated
  run_once: true

- name: Take a backup if one is due
  when: __etcd_backup_outdated.due
  block:
    - name: Record the unfinished backup
      kubeops.cluster.managed_files:
        files: [{path: /var/lib/kubeops/backup-pending, content: "pending\n", backup: false}]
      when: __etcd_backup_described.described is defined

    - name: Take a backup
      ansible.builtin.include_tasks: take.yml
      vars: {__etcd_backup_required: false}

    - name: Report the failed backup
      ansible.builtin.fail:
        msg: >-
          The change is complete, but its backup failed. Seen: {{ __etcd_backup_errors | join(' ') }}
          Fix: correct that, and run backup_etcd.
      vars:
        __etcd_backup_errors: >-
          {{ [__etcd_backup_result.failed_with | default('')] | select | list
             or (__etcd_backup_result.failures | default([]) if __etcd_backup_strict | bool else []) }}
      run_once: true
      when: __etcd_backup_errors | length > 0

    - name: Remove the record of the backup
      ansible.builtin.file:
        path: /var/lib/kubeops/backup-pending
        state: absent
      when: __etcd_backup_described.described is defined
