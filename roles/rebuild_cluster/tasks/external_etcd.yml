# SPDX-License-Identifier: GPL-3.0-or-later
# No API server has used these members yet, so a repeated run restores all of them again.
---
- name: Load the variables of etcd
  ansible.builtin.include_role: {name: kubeops.cluster.etcd, tasks_from: variables, public: true}

- name: Install the etcd CA
  kubeops.cluster.managed_files:
    files: "{{ __rebuild_cluster_options.files }}"
  vars:
    __rebuild_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'rebuild/options.py:etcd_authority',
                backup=__rebuild_cluster_backup) }}
  when: __rebuild_cluster_options | length > 0

- name: Install binaries, certificates and the unit
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd
    tasks_from: "{{ __rebuild_cluster_part }}"
  loop: [other_etcd, prepare, unit]
  loop_control:
    loop_var: __rebuild_cluster_part

- name: Stop members that an interrupted run has started
  ansible.builtin.systemd_service:
    name: etcd
    state: stopped

- name: Restore every member
  kubeops.cluster.etcd_restore:
    snapshot: "{{ __rebuild_cluster_options.snapshot }}"
    expect_sha256: "{{ __rebuild_cluster_options.expect_sha256 }}"
    without_hash: "{{ __rebuild_cluster_options.without_hash }}"
    bump_revision: "{{ __rebuild_cluster_options.bump_revision }}"
    above_revision: "{{ __rebuild_cluster_options.above_revision }}"
    name: "{{ __rebuild_cluster_options.name }}"
    initial_cluster: "{{ __rebuild_cluster_options.initial_cluster }}"
    cluster_token: "{{ __rebuild_cluster_options.cluster_token }}"
    data_dir: "{{ etcd_data_dir }}"
    bin_dir: "{{ __etcd_bin }}"
  vars:
    __rebuild_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'rebuild/options.py:member',
                backup=__rebuild_cluster_backup, plan=__rebuild_cluster) }}

# Each member waits for the others, so do not block on any.
- name: Start the members
  ansible.builtin.systemd_service:
    name: etcd
    state: started
    no_block: true

- name: Wait until all members form one healthy cluster
  kubeops.cluster.etcd_verify:
    endpoints: "{{ __rebuild_cluster_options.endpoints | default(omit) }}"
    ca_file: "{{ __rebuild_cluster_options.ca_file | default(omit) }}"
    cert_file: "{{ __rebuild_cluster_options.cert_file | default(omit) }}"
    key_file: "{{ __rebuild_cluster_options.key_file | default(omit) }}"
    members: "{{ __rebuild_cluster_options.members }}"
    excused: "{{ __rebuild_cluster_options.excused }}"
    content: "{{ __rebuild_cluster_options.content }}"
    bin_dir: "{{ __rebuild_cluster_options.bin_dir }}"
    timeout: "{{ __rebuild_cluster_options.timeout }}"
  vars:
    __rebuild_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:verification',
                timeout=etcd_timeout) }}
  run_once: true

- name: Clear the alarms of the snapshot
  kubeops.cluster.etcd_member:
    state: disarmed
    endpoints: "{{ __rebuild_cluster_options.endpoints | default(omit) }}"
    ca_file: "{{ __rebuild_cluster_options.ca_file | default(omit) }}"
    cert_file: "{{ __rebuild_cluster_options.cert_file | default(omit) }}"
    key_file: "{{ __rebuild_cluster_options.key_file | default(omit) }}"
    bin_dir: "{{ __etcd_bin }}"
  vars:
    __rebuild_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:connection') }}"
  run_once: true
