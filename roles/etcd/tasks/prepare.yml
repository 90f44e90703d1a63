# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the host
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Open the firewall
  kubeops.cluster.node_firewall:
    sources: "{{ __etcd_options.sources }}"
    own_subnets: "{{ __etcd_options.own_subnets }}"
    ports: "{{ __etcd_options.ports }}"
    public_ports: "{{ __etcd_options.public_ports }}"
    public: "{{ __etcd_options.public }}"
    pod_subnets: "{{ __etcd_options.pod_subnets }}"
    service_subnets: "{{ __etcd_options.service_subnets }}"
    interface: "{{ __etcd_options.interface }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'create/firewall.py:rules') }}"
  when: __etcd_options | length > 0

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
  kubeops.cluster.bundle_install:
    bundle: "{{ __etcd_options.bundle }}"
    bundle_on_node: "{{ __etcd_options.bundle_on_node | default(omit) }}"
    kubernetes_version: "{{ __etcd_options.kubernetes_version }}"
    kinds: "{{ __etcd_options.kinds }}"
    tools: "{{ __etcd_options.tools }}"
    bin_dir: "{{ __etcd_options.bin_dir }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:binaries') }}"
  when: __etcd_options | length > 0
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
  kubeops.cluster.cert_authority:
    cert: "{{ __etcd_options.cert }}"
    key: "{{ __etcd_options.key }}"
    common_name: "{{ __etcd_options.common_name }}"
    valid_for: "{{ __etcd_options.valid_for }}"
    make: "{{ __etcd_options.make }}"
  vars:
    __etcd_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:authority',
                per_host={'ca_files': '__etcd_ca_file', 'ca_keys': '__etcd_ca_key'}) }}
  when: __etcd_options | length > 0

- name: Issue certificates
  kubeops.cluster.cert_issue:
    authority: "{{ __etcd_options.authority }}"
    certificates: "{{ __etcd_options.certificates }}"
    valid_for: "{{ __etcd_options.valid_for }}"
    renew_before: "{{ __etcd_options.renew_before }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:certificates') }}"
