# SPDX-License-Identifier: GPL-3.0-or-later
# Resets machines that left their cluster: removes Kubernetes, its pod network, and this collection's files.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.reset_node -e node=w3 -e kubeops_confirm=production
#
# A node that is still in its cluster is refused. Use remove_node, which also resets the machine.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: reset_node
    playbook_needs: [control_plane, workers, windows_workers, etcd, load_balancers]
    playbook_hosts: [node]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Reset - clean the named machines
  hosts: "{{ node | default('') | kubeops.cluster.host_names }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Refuse Windows workers without connection variables
      kubeops.cluster.role_plan: {function: "windows/linux_only.py:refuse_unconnected"}
      run_once: true

    - name: Show which cluster this is
      kubeops.cluster.cluster_identity:
        name: "{{ kubeops_cluster_name | default('kubernetes', true) }}"
      register: __reset_identity
      run_once: true

    - name: Gather node facts
      kubeops.cluster.node_facts:

    - name: Query the external etcd member
      kubeops.cluster.etcd_snapshot:
        member: "{{ __reset_options.member }}"
        endpoints: "{{ __reset_options.endpoints }}"
        ca_file: "{{ __reset_options.ca_file | default(omit) }}"
        cert_file: "{{ __reset_options.cert_file | default(omit) }}"
        key_file: "{{ __reset_options.key_file | default(omit) }}"
      vars:
        __reset_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_rescue.py:question') }}"
      register: __reset_etcd
      check_mode: true
      changed_when: false
      # A member that is not responding does not contribute to a quorum.
      failed_when: false
      when:
        - "'etcd' in group_names"
        - __reset_options | length > 0

    - name: Refuse members of a running cluster
      kubeops.cluster.role_plan:
        function: nodes/reset.py:refuse_node
        inputs:
          cluster: "{{ __reset_identity }}"
          etcd_status: "{{ __reset_etcd }}"

    - name: Plan the reset
      ansible.builtin.include_role:
        name: kubeops.cluster.reset_node
        tasks_from: plan.yml

    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: reset_node
        results: {reset_node: __reset_node}

    - name: Keep the newest backup
      ansible.builtin.include_role: {name: kubeops.cluster.reset_node, tasks_from: keep_backup}
      vars:
        __reset_node_wiped: "{{ ansible_play_hosts }}"

    - name: Clean the machines
      ansible.builtin.include_role:
        name: kubeops.cluster.reset_node

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
