# SPDX-License-Identifier: GPL-3.0-or-later
# Stops a cluster for planned power work: backs up etcd, then stops applications, storage, network, control plane and
# etcd. The cluster stays stopped until start_cluster runs.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.stop_cluster -e kubeops_confirm=production -e stop_cluster_power_off=true
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: stop_cluster
    playbook_needs: [control_plane, workers, etcd]
    playbook_requires: [control_plane]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Stop - back up etcd, and stop all pods in order
  hosts: "{{ ['control_plane', 'workers', 'etcd', 'load_balancers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  roles:
    - kubeops.cluster.stop_cluster

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
