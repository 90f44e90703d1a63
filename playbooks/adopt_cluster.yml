# SPDX-License-Identifier: GPL-3.0-or-later
# Writes an inventory from a running kubeadm cluster, created manually or with Kubespray or kubekey. It needs only one
# control plane node, and no groups. Changes nothing on any machine.
#
#   ansible-playbook -i 'cp1.example.com,' -u admin kubeops.cluster.adopt_cluster -e adopt_cluster_dest=inventory/prod
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: adopt_cluster
    playbook_needs: [all]

- name: Adopt - write an inventory from a running cluster
  hosts: "{{ 'all:!windows_workers' if groups['windows_workers'] | default([]) else 'all' }}"
  gather_facts: false
  roles:
    - kubeops.cluster.adopt_cluster
