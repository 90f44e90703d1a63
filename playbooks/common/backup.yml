# SPDX-License-Identifier: GPL-3.0-or-later
# Takes a backup if the newest one has other keys or settings than the cluster, is unverified, or is from before the end
# of a migration. It compares them, so that a repeated run also takes the backup that an interrupted one has missed.
#
# playbook_backup: whether to do so. playbook_backup_strict: whether a failed test restore or copy fails the run.
---
- name: Backup - replace an outdated backup
  hosts: "{{ ['control_plane', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Compare the newest backup with the cluster, and take one if it differs
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: outdated}
      vars:
        __etcd_backup_strict: "{{ playbook_backup_strict | default(true) }}"
      when: playbook_backup | default(true) | bool and not kubeops_external_etcd | default({})
