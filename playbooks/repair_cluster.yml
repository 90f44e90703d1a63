# SPDX-License-Identifier: GPL-3.0-or-later
# Writes the files and API objects again that diagnose_cluster names as causes. It resets nothing, never generates a
# shared key, and keeps what it replaces. Works without an API server.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.repair_cluster
#   ansible-playbook -i inventory/ha kubeops.cluster.repair_cluster -e node=cp2
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: repair_cluster
    playbook_needs: [control_plane, workers, etcd]

# Before the diagnosis, because another run's work in progress would look like damage.
- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Repair - restore what the diagnosis finds
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  roles:
    - kubeops.cluster.repair_cluster

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
