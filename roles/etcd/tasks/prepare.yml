# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the host
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Open the firewall
  kubeops.cluster.node_step: {function: "create/firewall.py:rules"}

- name: Configure needrestart and SELinux for etcd
  kubeops.cluster.managed_files:
    files: "{{ __etcd_options.files }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'create/service_policy.py:of_etcd') }}"
  when: __etcd_options | length > 0

- name: Install the Python library for certificates
  ansible.builtin.include_role:
    name: kubeops.cluster.node_prep
    tasks_from: packages
  vars:
    __node_prep_packages: "{{ etcd_packages }}"
  when: not ansible_facts.kubeops_node.python.cryptography

- name: Install binaries from the bundle
  kubeops.cluster.node_step: {function: "etcd/etcd.py:binaries"}
  register: __etcd_bundled

- name: Install binaries
  ansible.builtin.include_tasks: repository.yml
  when: etcd_source != 'bundle'

- name: Check for the CA certificate
  ansible.builtin.stat:
    path: /etc/etcd/pki/ca.crt
    get_checksum: false
    get_mime: false
    get_attributes: false
  register: __etcd_ca_file

- name: Check for the CA key
  ansible.builtin.stat:
    path: /etc/etcd/pki/ca.key
    get_checksum: false
    get_mime: false
    get_attributes: false
  register: __etcd_ca_key

- name: Ensure that the etcd CA exists
  kubeops.cluster.node_step:
    function: etcd/etcd.py:authority
    per_host:
      ca_files: __etcd_ca_file
      ca_keys: __etcd_ca_key

- name: Issue certificates
  kubeops.cluster.node_step: {function: "etcd/etcd.py:certificates"}
