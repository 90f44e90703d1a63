# SPDX-License-Identifier: GPL-3.0-or-later
# Checks the cluster's health, for a weekly schedule: nodes, etcd, certificates, backups, versions, drift, DNS, pods,
# load balancer, resources and webhooks, and says what must be patched. check_cluster_fail_on sets the level that fails.
# Changes nothing, but may start test pods for some seconds.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.check_cluster
#   ansible-playbook -i inventory/ha kubeops.cluster.check_cluster -e kubeops_json=check.json
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: check_cluster
    playbook_needs: [control_plane, workers, etcd]
    playbook_requires: [control_plane]

- name: Check - inspect every host and the cluster
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  roles:
    - kubeops.cluster.check_cluster
