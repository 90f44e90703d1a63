# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install and configure the load balancer
  ansible.builtin.include_tasks: configure.yml
  when: inventory_hostname not in __cluster_plan_configured | default([])

- name: Wait for keepalived to elect the holder of the virtual address
  kubeops.cluster.reachability:
    virtual_address: "{{ __load_balancer_options.virtual_address }}"
    election_timeout: "{{ __load_balancer_options.election_timeout }}"
  vars:
    __load_balancer_options: "{{ lookup('kubeops.cluster.module_options', 'create/virtual_address.py:election') }}"
  when: __load_balancer_options | length > 0
  register: __load_balancer_election

- name: Verify that exactly one host holds the virtual address
  kubeops.cluster.role_plan:
    function: create/virtual_address.py:require_one_holder
    per_host: {elections: __load_balancer_election}
  run_once: true
  any_errors_fatal: true
