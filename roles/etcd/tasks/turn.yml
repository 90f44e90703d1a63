# SPDX-License-Identifier: GPL-3.0-or-later
---
# create_cluster runs this role even with an empty plan, for which it takes no lock.
- name: Take the cluster lock for a change that the plan did not have
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:lock
    options: {result: unknown}  # no task releases this lock
  run_once: true
  any_errors_fatal: true
  when: __cluster_plan_empty | default(false)

# A failure on one host stops the rollout.
- name: Configure, then start, join, restart or replace the member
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
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:member',
                bundled=__etcd_bundled.needed | default([]), first=__etcd.first) }}
  when: inventory_hostname in __etcd_turn
  any_errors_fatal: true
