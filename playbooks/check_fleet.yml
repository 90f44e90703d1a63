# SPDX-License-Identifier: GPL-3.0-or-later
# Checks all clusters of your kubeconfigs, whoever built them, and lists the most urgent first. It needs only kubectl on
# the controller, and changes nothing (docs/fleet.md). check_fleet_fail_on sets the status that fails the run.
#
#   ansible-playbook kubeops.cluster.check_fleet -e check_fleet_report=fleet.html
#   ansible-playbook kubeops.cluster.check_fleet -e check_fleet_contexts='prod-*' -e check_fleet_dest=fleet.json
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    ansible_become: false
    playbook_needs: []

- name: Fleet - read every cluster
  # No host is contacted. With localhost alone, any --limit would skip the check and end without an error.
  hosts: localhost:all
  connection: local
  gather_facts: false
  roles:
    - kubeops.cluster.check_fleet
