# SPDX-License-Identifier: GPL-3.0-or-later
# Uploads a host's newest etcd snapshot to the backup targets of backup_etcd, for example after one was unreachable.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.ship_backup --limit cp2
#
# After backup_etcd in an AWX workflow, it uploads that job's snapshot.
# Variable for a single run: etcd_backup_controller_directory.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: ship_backup
    playbook_needs: ["{{ groups | kubeops.cluster.etcd_group }}"]

- name: Backup - upload a snapshot to the backup targets
  hosts: "{{ kubeops_backup_result.host | default(groups | kubeops.cluster.etcd_group) }}"
  gather_facts: false
  tasks:
    - name: Upload the snapshot
      ansible.builtin.import_role: {name: kubeops.cluster.etcd_backup, tasks_from: ship}
