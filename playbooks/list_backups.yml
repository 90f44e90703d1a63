# SPDX-License-Identifier: GPL-3.0-or-later
# Lists the cluster's etcd snapshots on the backup targets. Contacts no node, and changes nothing.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.list_backups
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: list_backups
    playbook_needs: ["{{ groups | kubeops.cluster.etcd_group }}"]

- name: Backup - list the snapshots on the backup targets
  hosts: "{{ groups | kubeops.cluster.etcd_group }}"
  gather_facts: false
  tasks:
    - name: List the snapshots
      ansible.builtin.import_role: {name: kubeops.cluster.etcd_fetch, tasks_from: list}
