# SPDX-License-Identifier: GPL-3.0-or-later
# Writes a kubeconfig for a user on the controller and creates RBAC bindings. The key never leaves the controller.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.issue_kubeconfig -e issue_kubeconfig_user=jane \
#     -e '{"issue_kubeconfig_bindings": [{"cluster_role": "view"}]}'
#   ansible-playbook -i inventory/ha kubeops.cluster.issue_kubeconfig -e issue_kubeconfig_user=jane -e issue_kubeconfig_state=absent
#
# Variables for a single run: issue_kubeconfig_lifetime, issue_kubeconfig_namespace.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: issue_kubeconfig
    playbook_needs: [control_plane]

- name: Access - issue a kubeconfig for a user
  hosts: control_plane
  gather_facts: false
  roles:
    - kubeops.cluster.issue_kubeconfig
