# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Gather node facts
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Install missing kernel modules
  kubeops.cluster.packages:
    packages: "{{ __node_prep_options.packages }}"
    keys: "{{ __node_prep_options['keys'] }}"
    contents: "{{ __node_prep_options.contents }}"
    proxies: "{{ __node_prep_options.proxies }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:kernel_package') }}"
  when: __node_prep_options | length > 0

- name: Configure swap, kernel modules and sysctls
  kubeops.cluster.node_settings:
    swap: "{{ __node_prep_options.swap }}"
    modules: "{{ __node_prep_options.modules }}"
    autoloaded_modules: "{{ __node_prep_options.autoloaded_modules }}"
    sysctls: "{{ __node_prep_options.sysctls }}"
    minimum_sysctls: "{{ __node_prep_options.minimum_sysctls }}"
    optional_sysctls: "{{ __node_prep_options.optional_sysctls }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:kernel') }}"

- name: Open the firewall
  kubeops.cluster.node_firewall:
    sources: "{{ __node_prep_options.sources }}"
    own_subnets: "{{ __node_prep_options.own_subnets }}"
    ports: "{{ __node_prep_options.ports }}"
    public_ports: "{{ __node_prep_options.public_ports }}"
    public: "{{ __node_prep_options.public }}"
    pod_subnets: "{{ __node_prep_options.pod_subnets }}"
    service_subnets: "{{ __node_prep_options.service_subnets }}"
    interface: "{{ __node_prep_options.interface }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/firewall.py:rules') }}"
  when: __node_prep_options | length > 0

- name: Exclude pod network interfaces from NetworkManager
  kubeops.cluster.managed_files:
    files: "{{ __node_prep_options.files }}"
    services: "{{ __node_prep_options.services }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:network_manager') }}"
  when: __node_prep_options | length > 0

- name: Configure needrestart and systemd for the kubelet and the container runtime
  kubeops.cluster.managed_files:
    files: "{{ __node_prep_options.files }}"
    services: "{{ __node_prep_options.services }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/service_policy.py:of_node') }}"

- name: Install distribution packages
  kubeops.cluster.packages:
    packages: "{{ __node_prep_options.packages }}"
    keys: "{{ __node_prep_options['keys'] }}"
    contents: "{{ __node_prep_options.contents }}"
    proxies: "{{ __node_prep_options.proxies }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:packages') }}"
  when: __node_prep_options | length > 0

- name: Enable the time service
  kubeops.cluster.managed_files:
    files: "{{ __node_prep_options.files }}"
    services: "{{ __node_prep_options.services }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:time_service') }}"
  when: __node_prep_options | length > 0

- name: Update /etc/hosts
  kubeops.cluster.managed_files:
    files: "{{ __node_prep_options.files }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:hosts_entries') }}"
  when: __node_prep_options | length > 0

- name: Set up NVIDIA GPUs
  ansible.builtin.include_tasks: nvidia.yml
  when: kubeops_node_runtimes | default([], true) | length > 0
