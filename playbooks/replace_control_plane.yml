# SPDX-License-Identifier: GPL-3.0-or-later
# Replaces failed or healthy control plane nodes with other inventory hosts, or with the same hosts after a
# reinstallation.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.replace_control_plane -e old=cp1 -e new=cp4 -e kubeops_confirm=production
#   ansible-playbook -i inventory/ha kubeops.cluster.replace_control_plane -e old=cp1 -e kubeops_confirm=production
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane]
    playbook_hosts: "{{ ['old', 'new'] if new is defined else ['old'] }}"

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Replace - check that the new hosts are reachable
  hosts: "{{ new | default(old | default('')) | kubeops.cluster.host_names }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Contact the hosts that join
      ansible.builtin.ping:

    - name: Refuse if signed plans are required
      kubeops.cluster.role_plan: {role: replace_control_plane}
      run_once: true

- name: Replace - check machines that are new to the cluster
  hosts: >-
    {{ new | default('') | kubeops.cluster.host_names
       | reject('in', old | default('') | kubeops.cluster.host_names) | list }}
  gather_facts: false
  any_errors_fatal: true
  vars:
    kubeops_leaving: "{{ old }}"
  roles:
    - kubeops.cluster.preflight

- name: Replace - remove the old control planes
  ansible.builtin.import_playbook: remove_node.yml
  vars:
    node: "{{ old }}"
    playbook_keeps_lock: true
    remove_node_returning: "{{ new | default(old) | kubeops.cluster.host_names }}"
    # A replacement joins right away.
    remove_node_single_control_plane: true

- name: Replace - add the new control planes
  ansible.builtin.import_playbook: add_nodes.yml
  vars:
    node: "{{ new | default(old) }}"

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
