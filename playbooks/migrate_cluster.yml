# SPDX-License-Identifier: GPL-3.0-or-later
# Changes what create_cluster refuses to change, in place and one node at a time: the pod network, the pod subnet,
# kube-proxy, more Service addresses, the cgroup driver and version, and the container runtime. Edit the inventory first.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.migrate_cluster --check
#   ansible-playbook -i inventory/ha kubeops.cluster.migrate_cluster
#
# An interrupted run can be repeated. Until the last node, the old values in the inventory lead back.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: migrate_cluster
    playbook_needs: [control_plane, workers]
    playbook_requires: [control_plane]

- name: Migrate - plan, then drain, change and test each node
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  roles:
    - kubeops.cluster.migrate_cluster

- name: Backup
  ansible.builtin.import_playbook: common/backup.yml
