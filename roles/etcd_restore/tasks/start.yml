# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Decide which hosts can start a member
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:roles
    inputs:
      bare: "{{ __etcd_restore_bare }}"
    per_host:
      units: __etcd_restore_unit
  register: __etcd_restore

- name: Start the etcd static pods
  kubeops.cluster.static_pods:
    state: started
    names: [etcd]
  when: __etcd_restore.stacked

# Each member waits for the others, so do not block on any.
- name: Start the etcd service
  ansible.builtin.systemd_service:
    name: etcd
    state: started
    no_block: true
  when: __etcd_restore.unit

- name: Wait until all members form one healthy, consistent cluster
  kubeops.cluster.etcd_verify:
    endpoints: "{{ __etcd_restore_options.endpoints | default(omit) }}"
    ca_file: "{{ __etcd_restore_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_restore_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_restore_options.key_file | default(omit) }}"
    members: "{{ __etcd_restore_options.members }}"
    excused: "{{ __etcd_restore_options.excused }}"
    revision: "{{ __etcd_restore_done.revision | default(0) }}"
    cluster_id: "{{ __etcd_restore_done.cluster_id | default('') }}"
    bin_dir: "{{ etcd_restore_bin_dir }}"
    timeout: "{{ etcd_restore_timeout }}"
  vars:
    __etcd_restore_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_restore.py:cluster',
                bare=__etcd_restore.bare) }}
  register: __etcd_restore_cluster
  when:
    - not ansible_check_mode
    - __etcd_restore_options | length > 0

# Alarms are restored with the snapshot, and block writes. etcd raises them again if the cause remains.
- name: Clear alarms
  kubeops.cluster.etcd_member:
    state: disarmed
    endpoints: "{{ __etcd_restore_options.endpoints | default(omit) }}"
    ca_file: "{{ __etcd_restore_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_restore_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_restore_options.key_file | default(omit) }}"
    bin_dir: "{{ etcd_restore_bin_dir }}"
  vars:
    __etcd_restore_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:connection') }}"
  when: not ansible_check_mode and __etcd_restore.first

- name: Update what the restored data trusts
  ansible.builtin.import_tasks: trust.yml

- name: Require healthy etcd on all hosts before starting API servers
  ansible.builtin.include_tasks: together.yml

- name: Start API servers, controller managers and schedulers
  kubeops.cluster.static_pods:
    state: started
    names: "{{ __etcd_restore_pods }}"
  when: "'control_plane' in group_names"

# Check each at its own address: through the endpoint in admin.conf, one ready server would answer for all.
- name: Wait until every API server can read and write
  kubeops.cluster.static_pods:
    state: verified
    names: []
    url: "{{ __etcd_restore.api }}"
    timeout: "{{ etcd_restore_timeout }}"
  when: "'control_plane' in group_names and not ansible_check_mode"
