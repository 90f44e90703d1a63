# SPDX-License-Identifier: GPL-3.0-or-later
# Changes nodes of a live cluster to the IP addresses in the inventory, one at a time. Configure the addresses on the
# machines first.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.change_address -e node=w3 --check
#   ansible-playbook -i inventory/ha kubeops.cluster.change_address -e node=cp2,w3
#
# Every step reads its progress from the node, so an interrupted run can be repeated.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane, workers]
    playbook_requires: [control_plane]
    playbook_hosts: [node]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Plan - compare node addresses with the inventory
  hosts: "{{ node | default('') | kubeops.cluster.host_names }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Compare the nodes with the inventory
      kubeops.cluster.node_step: {function: "nodes/endpoint.py:address"}
      register: __node_address
      check_mode: true
      changed_when: false

    - name: List the changes of the load balancers
      kubeops.cluster.role_plan:
        function: nodes/endpoint.py:balancer_changes
        per_host: {planned: __node_address}
      register: __node_address_balancers
      run_once: true

    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: change_address
        changes: "{{ __node_address_balancers.changes }}"
        results: {node_address: __node_address}
      run_once: true

- name: Kubelets - admit the new addresses
  hosts: control_plane:workers
  gather_facts: false
  ignore_unreachable: true
  tasks:
    - name: Observe the node
      kubeops.cluster.node_facts:
      when: not ansible_facts | kubeops.cluster.observed_node

    - name: Add the new addresses to the kubelet's IP address filter
      kubeops.cluster.managed_files:
        files: "{{ __kubelet_filter.files }}"
        services: "{{ __kubelet_filter.services }}"
      vars:
        __kubelet_filter: "{{ lookup('kubeops.cluster.module_options', 'create/kubespray_units.py:admit_both') }}"
      when: __kubelet_filter | length > 0

- name: Nodes - use the new address
  hosts: "{{ node | default('') | kubeops.cluster.host_names }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Change the address of the kubelet and the control plane
      kubeops.cluster.node_step:
        function: nodes/endpoint.py:address
        inputs: {planned: "{{ __node_address }}"}
      when: __node_address.plan | length > 0

- name: Load balancers - update backend and peer addresses
  hosts: >-
    {{ ['load_balancers' if groups['load_balancers'] | default([]) else 'control_plane'] | kubeops.cluster.hosts_due('always')
       + (['control_plane', 'workers'] | kubeops.cluster.hosts_due('with_local_load_balancer')
          if node | default('') | kubeops.cluster.host_names | select('in', groups['control_plane'] | default([])) | list else []) }}
  gather_facts: false
  tasks:
    - name: Observe the host
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: observe}

    - name: Load balancer
      ansible.builtin.import_role: {name: kubeops.cluster.load_balancer}

- name: Nodes - update the routes of the bridge network
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Observe the node
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: observe}

    - name: Bridge and routes
      ansible.builtin.include_role: {name: kubeops.cluster.cni, tasks_from: bridge}
      when: kubeops_cni | default('') == 'bridge'

    - name: Remove the old addresses from the kubelet's IP address filter
      kubeops.cluster.managed_files:
        files: "{{ __kubelet_filter.files }}"
        services: "{{ __kubelet_filter.services }}"
      vars:
        __kubelet_filter: "{{ lookup('kubeops.cluster.module_options', 'create/kubespray_units.py:admit') }}"
      when: __kubelet_filter | length > 0

- name: Kubelets - approve serving certificates for the new address
  hosts: "{{ node | default('') | kubeops.cluster.host_names }}"
  gather_facts: false
  roles:
    - kubeops.cluster.kubelet_serving

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
