# SPDX-License-Identifier: GPL-3.0-or-later
# Restores the whole cluster from an etcd snapshot. The API servers are stopped meanwhile.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.restore_etcd -e kubeops_confirm=production \
#     -e kubeops_snapshot=~/backups/production/etcd-production-20261121T010000Z-daily.db
#
# To restore from the backup targets: -e kubeops_snapshot=newest
#
# Variables for a single run: etcd_restore_older.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: restore_etcd
    playbook_needs: [etcd, control_plane]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Restore - etcd of the whole cluster
  hosts: "{{ ['etcd', 'control_plane'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  roles:
    - kubeops.cluster.etcd_restore
  tasks:
    - name: Replace the keys for complete backups, which an external etcd has restored too
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: store_keys}
      when: groups['etcd'] | default([]) | length > 0

- name: Restore - find stale nodes and phantom pods
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.etcd_aftermath
      when: not ansible_check_mode

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
