# SPDX-License-Identifier: GPL-3.0-or-later
# Shows the upgrade path to kubeops_version, what blocks it, and the expected disruption. Changes nothing.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.plan_upgrade -e kubeops_version=1.37.4
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: plan_upgrade
    playbook_needs: [control_plane, workers, windows_workers]
    playbook_requires: [control_plane]
    playbook_variables: [kubeops_version]

- name: Plan - show the steps of an upgrade
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  roles:
    - kubeops.cluster.plan_upgrade
  post_tasks:
    - name: Report the result to workflows
      ansible.builtin.import_role: {name: kubeops.cluster.plan_upgrade, tasks_from: report}
