# SPDX-License-Identifier: GPL-3.0-or-later
# Starts a cluster after stop_cluster or a power cut: waits for the machines, renews expired certificates, and waits
# until the pods are ready.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.start_cluster
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: start_cluster
    playbook_needs: [control_plane, workers, etcd]
    playbook_requires: [control_plane]

# The lock is stored on the machines, so this comes first.
- name: Machines - wait until they have booted
  hosts: &machines "{{ ['control_plane', 'workers', 'etcd', 'load_balancers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Wait
      ansible.builtin.import_role: {name: kubeops.cluster.start_cluster, tasks_from: wait}

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Start - start the nodes, and wait for their pods
  hosts: *machines
  gather_facts: false
  roles:
    - kubeops.cluster.start_cluster

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
