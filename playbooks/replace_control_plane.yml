# SPDX-License-Identifier: GPL-3.0-or-later
# Replaces failed or healthy control plane nodes with other inventory hosts, or with the same hosts after a
# reinstallation.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.replace_control_plane -e node=cp1 -e new=cp4 -e kubeops_confirm=production
#   ansible-playbook -i inventory/ha kubeops.cluster.replace_control_plane -e node=cp1 -e kubeops_confirm=production
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: replace_control_plane
    playbook_needs: [control_plane]
    playbook_hosts: "{{ ['old' if old is defined else 'node'] + (['new'] if new is defined else []) }}"

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Replace - check that the new hosts are reachable
  hosts: "{{ new | default(old | default(node | default(''))) | kubeops.cluster.host_names }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Contact the hosts that join
      ansible.builtin.ping:

    - name: Refuse if signed plans are required
      kubeops.cluster.role_plan: {function: "nodes/remove_node.py:refuse_two_plans"}
      run_once: true

- name: Replace - check machines that are new to the cluster
  hosts: >-
    {{ new | default('') | kubeops.cluster.host_names
       | reject('in', old | default(node | default('')) | kubeops.cluster.host_names) | list }}
  gather_facts: false
  any_errors_fatal: true
  vars:
    kubeops_leaving: "{{ old if old is defined else node }}"
  roles:
    - kubeops.cluster.preflight

- name: Replace - remove the old control planes
  ansible.builtin.import_playbook: remove_node.yml
  vars:
    # Here and below, a node that the run was given takes precedence.
    node: "{{ old }}"
    playbook_keeps_lock: true
    remove_node_returning: "{{ new | default(node) | kubeops.cluster.host_names }}"
    # A replacement joins right away.
    remove_node_single_control_plane: true

- name: Replace - add the new control planes
  ansible.builtin.import_playbook: add_nodes.yml
  vars:
    node: "{{ new | default(old) }}"
    playbook_replacements: "{{ new | default('') }}"

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
