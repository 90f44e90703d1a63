# SPDX-License-Identifier: GPL-3.0-or-later
# Sends the newest snapshot of a host to the places that backup_etcd would send it to, for example after one was out of reach.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.ship_backup --limit cp2
#
# After backup_etcd in a workflow of AWX, it sends the snapshot of that job.
# For one run: etcd_backup_controller_directory.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: ["{{ groups | kubeops.cluster.etcd_group }}"]

- name: Backup - send a snapshot to other places
  hosts: "{{ kubeops_backup_result.host | default(groups | kubeops.cluster.etcd_group) }}"
  gather_facts: false
  tasks:
    - name: Ship the snapshot
      ansible.builtin.import_role: {name: kubeops.cluster.etcd_backup, tasks_from: ship}
