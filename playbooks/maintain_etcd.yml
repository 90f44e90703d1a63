# SPDX-License-Identifier: GPL-3.0-or-later
# Compacts etcd if it is near its quota, defragments its members one at a time, clears the NOSPACE alarm, and verifies a
# write. If nothing is due, it changes nothing and takes no lock, so it can be scheduled.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.maintain_etcd
#
# Variables for a single run: maintain_etcd_free_share, maintain_etcd_free_mib.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: maintain_etcd
    playbook_needs: ["{{ groups | kubeops.cluster.etcd_group }}"]

- name: Maintenance - make room in etcd
  hosts: "{{ groups | kubeops.cluster.etcd_group }}"
  gather_facts: false
  roles:
    - kubeops.cluster.maintain_etcd
