# SPDX-License-Identifier: GPL-3.0-or-later
# Approves the kubelet serving certificate signing requests (CSRs) that match the inventory, and updates the list of
# names with which the control plane nodes approve them by themselves.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.approve_kubelet_certificates
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: approve_kubelet_certificates
    playbook_needs: [control_plane, workers, windows_workers]
    playbook_requires: [control_plane]

- name: Kubelets - approve serving certificate requests that match the inventory
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  pre_tasks:
    - name: Read settings that the inventory does not have
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: live_settings}

    - name: Refuse if kubelets use self-signed serving certificates
      kubeops.cluster.role_plan:
        function: create/cluster.py:refuse_self_signed
      run_once: true
  roles:
    - kubeops.cluster.kubelet_serving
