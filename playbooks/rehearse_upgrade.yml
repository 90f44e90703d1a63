# SPDX-License-Identifier: GPL-3.0-or-later
# Starts etcd and the API server of kubeops_version on a copy of the cluster's data, and shows what would fail. The
# cluster is not touched.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.rehearse_upgrade -e kubeops_version=1.37.4
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: rehearse_upgrade
    playbook_needs: [control_plane]
    playbook_variables: [kubeops_version]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Rehearsal - start the new version on a copy of the data
  hosts: control_plane
  gather_facts: false
  roles:
    - kubeops.cluster.rehearse_upgrade

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
