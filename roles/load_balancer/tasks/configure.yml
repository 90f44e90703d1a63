# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check that the virtual address is unused
  kubeops.cluster.node_step:
    function: create/virtual_address.py:probe_unused
    inputs: {preflight: "{{ __preflight_reachability | default({}) }}"}
  any_errors_fatal: true

- name: Find missing packages
  kubeops.cluster.role_plan:
    function: create/load_balancer.py:plan
  register: __load_balancer

- name: Install haproxy and keepalived
  ansible.builtin.include_role:
    name: kubeops.cluster.node_prep
    tasks_from: packages
  vars:
    __node_prep_packages: "{{ __load_balancer.missing }}"
  when: __load_balancer.missing | length > 0

- name: Open the firewall
  kubeops.cluster.node_firewall:
    sources: "{{ __load_balancer_options.sources }}"
    own_subnets: "{{ __load_balancer_options.own_subnets }}"
    ports: "{{ __load_balancer_options.ports }}"
    public_ports: "{{ __load_balancer_options.public_ports }}"
    public: "{{ __load_balancer_options.public }}"
    pod_subnets: "{{ __load_balancer_options.pod_subnets }}"
    service_subnets: "{{ __load_balancer_options.service_subnets }}"
    interface: "{{ __load_balancer_options.interface }}"
  vars:
    __load_balancer_options: "{{ lookup('kubeops.cluster.module_options', 'create/firewall.py:rules') }}"
  when:
    - kubeops_load_balancer | default('haproxy', true) != 'local'
    - __load_balancer_options | length > 0

- name: Configure needrestart and systemd for haproxy and keepalived
  kubeops.cluster.managed_files:
    files: "{{ __load_balancer_options.files }}"
    services: "{{ __load_balancer_options.services }}"
  vars:
    __load_balancer_options: "{{ lookup('kubeops.cluster.module_options', 'create/service_policy.py:of_load_balancer') }}"
  when: __load_balancer_options | length > 0

- name: Configure haproxy and keepalived
  kubeops.cluster.node_step:
    function: create/load_balancer.py:balancer
