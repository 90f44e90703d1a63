# SPDX-License-Identifier: GPL-3.0-or-later
# Takes a complete backup if the newest one has other keys or settings than the cluster, or is from before the end of a
# migration. It compares them, so that a repeated run also takes the backup that an interrupted one has missed.
---
- name: Backup - compare the newest complete backup with the cluster
  hosts: "{{ ['control_plane', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Compare them if complete backups are set up
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: outdated}
      when: etcd_backup_recipients | default([], true) | length > 0 and not kubeops_external_etcd | default({})

- name: Backup - replace an outdated complete backup
  hosts: "{{ groups | kubeops.cluster.etcd_group }}"
  gather_facts: false
  tasks:
    - name: Take a backup if one is due
      when: __etcd_backup_outdated.due | default(false)
      block:
        - name: Record the unfinished backup
          kubeops.cluster.managed_files:
            files: [{path: /var/lib/kubeops/backup-pending, content: "pending\n", backup: false}]

        # The backup job may have a longer retention than this run.
        - name: Take a complete backup, and prune none
          ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup}
          vars: {__etcd_backup_retention: {}, __etcd_backup_controller_retention: {}, __etcd_backup_timer: unchanged}

        - name: Remove the record of the backup
          ansible.builtin.file:
            path: /var/lib/kubeops/backup-pending
            state: absent
      rescue:
        - name: Report the failed backup
          ansible.builtin.fail:
            msg: The change is complete, but its backup failed. Correct the error above, and run backup_etcd.
