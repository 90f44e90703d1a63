# SPDX-License-Identifier: GPL-3.0-or-later
# For the plan of take_over_cluster.yml, which passes Kubespray's member and client certificate. Changes nothing.
---
- name: Find etcd in the bundle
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
  check_mode: true
  changed_when: false

- name: Refuse another minor version, and a downgrade
  kubeops.cluster.role_plan:
    function: adopt/etcd_hosts.py:refuse_version
    inputs:
      running: "{{ __take_over_etcd.version }}"
      bundled: "{{ __etcd_bundled.needed | default([]) }}"

- name: Check the member, and its new unit and settings
  kubeops.cluster.etcd_instance:
    state: "{{ __etcd_options.state }}"
    first: "{{ __etcd_options.first }}"
    name: "{{ __etcd_options.name }}"
    address: "{{ __etcd_options.address }}"
    data_dir: "{{ __etcd_options.data_dir }}"
    client_port: "{{ __etcd_options.client_port }}"
    peer_port: "{{ __etcd_options.peer_port }}"
    settings: "{{ __etcd_options.settings | default(omit) }}"
    # ansible-lint takes the options for a string, which has a method of this name.
    replace: "{{ __etcd_options.replace | default(omit) }}"  # noqa: jinja[invalid]
    timeout: "{{ __etcd_options.timeout | default(omit) }}"
    endpoints: "{{ __etcd_options.endpoints | default(omit) }}"
    ca_file: "{{ __etcd_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_options.key_file | default(omit) }}"
    binary: "{{ __etcd_options.binary }}"
    version: "{{ __etcd_options.version }}"
    files: "{{ __etcd_options.files }}"
  vars:
    __etcd_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:member', bundled=__etcd_bundled.needed | default([])) }}
  # A member that an interrupted run has left down is repaired first. Each restart checks the quorum again.
  when: __take_over_etcd.members | rejectattr('healthy') | list | length == 0
  register: __etcd_planned
  check_mode: true
  changed_when: ansible_check_mode and __etcd_planned.changed
