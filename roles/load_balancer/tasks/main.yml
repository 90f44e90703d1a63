# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that the virtual address is unused
  # Runs reachability on the host: create/virtual_address.py:probe_unused
  kubeops.cluster.node_step:
    name: virtual_address_unused
    inputs: {preflight: "{{ __preflight_reachability | default({}) }}"}
  any_errors_fatal: true

- name: Find missing packages
  # Decides on the controller: create/load_balancer.py:plan
  kubeops.cluster.role_plan:
    role: load_balancer
  register: __load_balancer

- name: Install haproxy and keepalived
  ansible.builtin.include_role:
    name: kubeops.cluster.node_prep
    tasks_from: packages
  vars:
    __node_prep_packages: "{{ __load_balancer.missing }}"
  when: __load_balancer.missing | length > 0

- name: Open the firewall
  # Runs node_firewall on the host: create/firewall.py:rules
  kubeops.cluster.node_step:
    name: firewall
  when: load_balancer_type != 'local'

- name: Exclude haproxy and keepalived from needrestart
  kubeops.cluster.managed_files:
    files: "{{ __load_balancer_options.files }}"
  vars:
    __load_balancer_options: "{{ lookup('kubeops.cluster.module_options', 'create/service_policy.py:of_load_balancer') }}"
  when: __load_balancer_options | length > 0

- name: Configure haproxy and keepalived
  # Runs load_balancer on the host: create/load_balancer.py:balancer
  kubeops.cluster.node_step:
    name: load_balancer

- name: Wait for keepalived to elect the holder of the virtual address
  # Runs reachability on the host: create/virtual_address.py:election
  kubeops.cluster.node_step:
    name: virtual_address_election
  register: __load_balancer_election

- name: Verify that exactly one host holds the virtual address
  # Decides on the controller: create/virtual_address.py:require_one_holder
  kubeops.cluster.role_plan:
    role: virtual_address
    per_host: {elections: __load_balancer_election}
  run_once: true
  any_errors_fatal: true
