# SPDX-License-Identifier: GPL-3.0-or-later
# Joins the inventory hosts that are not yet in the cluster. Other nodes are only told about them, and may be down.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.add_nodes
#   ansible-playbook -i inventory/ha kubeops.cluster.add_nodes -e node=w6,w7
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane, workers, windows_workers]
    playbook_requires: [control_plane]
    playbook_contacts: [control_plane]
    playbook_hosts: "{{ ['node'] if node is defined else [] }}"

- name: New nodes - find hosts that have not joined
  hosts: "{{ ['control_plane', 'workers', 'windows_workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Ask a control plane for the nodes of the cluster
      kubeops.cluster.node_step: {function: "create/cluster.py:registered_nodes"}
      run_once: true
      register: __registered_nodes

    - name: Choose the hosts that join
      kubeops.cluster.role_plan:
        function: nodes/add_nodes.py:chosen
        inputs: {registered: "{{ __registered_nodes }}"}
      run_once: true
      register: __add_nodes

    - name: Add the joining hosts to the group of new nodes
      ansible.builtin.add_host:
        name: "{{ item }}"
        groups: [kubeops_new_nodes]
      loop: "{{ __add_nodes.hosts }}"
      changed_when: false

    - name: Keep SSH connections to the new nodes from hanging
      ansible.builtin.import_tasks: common/tasks/ssh_keepalive.yml
      vars:
        playbook_contacts: [kubeops_new_nodes]

    - name: Result - nothing to add
      ansible.builtin.debug:
        msg: All hosts in the inventory have already joined the cluster.
      run_once: true
      when: __add_nodes.hosts | length == 0

- name: Run create_cluster for the new nodes only
  ansible.builtin.import_playbook: create_cluster.yml
  vars:
    playbook_name: add_nodes
    kubeops_joining: "{{ groups['kubeops_new_nodes'] | default([]) }}"
    kubeops_leaving: "{{ __add_nodes.waiting | default([]) }}"
