# SPDX-License-Identifier: GPL-3.0-or-later
# The first play of every playbook. It converts -e strings to their types, maps other tools' groups to this collection's
# groups, and refuses a run that would do nothing, or would change a stopped, migrating or too old cluster.
---
- name: Inventory - select the hosts
  # With kubeops_joining, the importing playbook has already run this play.
  hosts: >-
    {{ ([] if kubeops_joining is defined else 'all' if groups['all'] else 'localhost')
       | kubeops.cluster.read_extra_vars(windows=groups['windows_workers'] | default([]) | length > 0) }}
  gather_facts: false
  tags: always
  tasks:
    - name: Refuse a run that would do nothing
      kubeops.cluster.preflight:
        phase: playbook
        playbook: "{{ playbook_id | default('') }}"
        needs: "{{ playbook_needs }}"
        requires: "{{ playbook_requires | default([]) }}"
        variables: "{{ playbook_variables | default([]) }}"
        hosts: "{{ playbook_hosts | default([]) }}"
        drill: "{{ playbook_drill | default(false) }}"
        ignore: "{{ preflight_ignore | default({}) }}"
      register: __inventory  # only on this play's first host

    - name: Add hosts from other tools' groups
      ansible.builtin.add_host:
        name: "{{ item.host }}"
        groups: ["{{ item.group }}"]
        kubeops_node_ip: "{{ item.kubeops_node_ip | default(omit) }}"
        etcd_data_dir: "{{ item.etcd_data_dir | default(omit) }}"
        kubeops_node_taints: "{{ item.kubeops_node_taints | default(omit) }}"
      loop: "{{ __inventory.joining }}"
      loop_control:
        label: "{{ item.host }} joins {{ item.group }}"
      changed_when: false

    - name: Give each host the extra variable ansible_become, so that tasks on Windows can turn it off
      ansible.builtin.add_host:
        name: "{{ item }}"
        ansible_become: "{{ __extra_become }}"
      loop: "{{ groups['all'] if __extra_become is defined else [] }}"
      changed_when: false

    # A fact outranks host_vars, as the extra variable did.
    - name: Keep the precedence of the extra variable ansible_become on Linux  # noqa: run-once[task]
      ansible.builtin.set_fact:
        ansible_become: "{{ __extra_become }}"
      delegate_to: "{{ item }}"
      delegate_facts: true
      loop: "{{ groups['all'] | reject('in', groups['windows_workers']) | list if __extra_become is defined else [] }}"
      run_once: true

    - name: Keep SSH connections from hanging
      ansible.builtin.import_tasks: tasks/ssh_keepalive.yml

    # create_cluster contacts no host until it has checked the variables.
    - name: Check that the cluster is neither stopped nor too old
      ansible.builtin.import_tasks: tasks/refuse_stopped.yml
      when:
        - __inventory.refuses_stopped | default(false) or __inventory.refuses_too_old | default(false)
        - playbook_id | default('') != 'create_cluster'

    - name: Look up the patch release if kubeops_version is a minor version  # noqa: run-once[task]
      kubeops.cluster.node_step:
        function: upgrade/exact_version.py:resolve
        options:
          playbook: "{{ playbook_id | default('') }}"
          upgrades: "{{ 'kubeops_version' in playbook_variables | default([]) }}"
      register: __inventory_version
      run_once: true
      when: playbook_needs | length > 0

- name: Inventory - use the exact Kubernetes version
  hosts: "{{ [] | kubeops.cluster.use_exact_version }}"
  gather_facts: false
  tags: always
