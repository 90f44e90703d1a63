# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse an empty cluster if data is missing
  ansible.builtin.include_tasks: refuse.yml
  when: __etcd_data_stats is not defined

# An empty plan has compared them, and its run does not hold the cluster lock.
- name: Install binaries and certificates
  ansible.builtin.import_tasks: prepare.yml
  when: not __cluster_plan_empty | default(false)

- name: Start or join the member
  any_errors_fatal: true
  block:
    - name: Inspect the member, and refuse an unsafe version change
      kubeops.cluster.node_step:
        function: etcd/etcd.py:member
        inputs: {bundled: "{{ __etcd_bundled.needed | default([]) }}"}
        options: {state: observed}
      register: __etcd_observed

    - name: Decide which members act at the same time
      kubeops.cluster.role_plan:
        function: etcd/etcd.py:turns
        per_host: {inspected: __etcd_observed}
      register: __etcd

    - name: Configure, start, join or restart members, one at a time
      ansible.builtin.include_tasks: turn.yml
      loop: "{{ __etcd.turns }}"
      loop_control:
        loop_var: __etcd_turn

- name: Verify that all members are one healthy cluster
  kubeops.cluster.node_step: {function: "etcd/etcd.py:verification"}
  run_once: true
  when: not ansible_check_mode
