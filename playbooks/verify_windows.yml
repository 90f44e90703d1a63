# SPDX-License-Identifier: GPL-3.0-or-later
# Starts a pod on each Windows worker, tests the pod network, a Service and DNS from it, and prints a report.
#
#   ansible-playbook -i inventory/windows kubeops.cluster.verify_windows
#
# For one run: windows_worker_verify_image, windows_worker_verify_dest.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: verify_windows
    playbook_needs: [control_plane, windows_workers]
    playbook_requires: [control_plane]

- name: Verify - pods, Services and DNS on Windows workers
  hosts: "{{ ['control_plane', 'windows_workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Read unset variables from the running cluster
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: live_settings}

    - name: Verify the Windows workers
      ansible.builtin.import_role: {name: kubeops.cluster.windows_worker, tasks_from: verify}
