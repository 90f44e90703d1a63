# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the timer settings and the controller directory
  kubeops.cluster.role_plan: {function: "etcd/etcd_backup.py:refuse"}

# Unreachable hosts leave the play here, so that another host can take the snapshot. Pruning first frees space if the
# retention was lowered because the disk is full.
- name: Remove old snapshots
  ansible.builtin.import_tasks: retention.yml

- name: Remove copies left by interrupted runs
  ansible.builtin.import_tasks: left_copies.yml

- name: Prepare complete backups
  ansible.builtin.include_tasks: recipients.yml
  when: etcd_backup_recipients is truthy

- name: Look for an etcd that another tool installed
  ansible.builtin.command:
    argv:
      - grep
      - --with-filename
      - --extended-regexp
      - ^ETCD_(NAME|ADVERTISE_CLIENT_URLS)=|^ETCDCTL_(CA|CERT|KEY)|- --(name|advertise-client-urls)=
      - /etc/etcd/etcd.env
      - /etc/etcd.env
      - /etc/kubernetes/manifests/etcd.yaml
  register: __etcd_backup_installed
  changed_when: false
  check_mode: false
  # grep fails because a host never has all of these files.
  failed_when: false
  when: groups['etcd'] | default([]) | length > 0

# Every host queries all endpoints, so that one without certificates or connectivity does not decide for the others.
- name: Choose the member
  kubeops.cluster.etcd_snapshot:
    directory: "{{ etcd_backup_directory }}"
    bin_dir: "{{ etcd_backup_bin_dir }}"
    endpoints: "{{ __etcd_backup_options.endpoints | default(omit) }}"
    ca_file: "{{ __etcd_backup_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_backup_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_backup_options.key_file | default(omit) }}"
  vars:
    __etcd_backup_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:connection',
                per_host={'installed': '__etcd_backup_installed'}) }}
  check_mode: true
  changed_when: false
  register: __etcd_backup_choice
  # One response is enough. If there is none, the next task reports all errors.
  failed_when: false

- name: Choose the host, or fail if none reaches etcd
  kubeops.cluster.role_plan:
    function: etcd/etcd_backup.py:taker
    per_host:
      asked: __etcd_backup_choice
      installed: __etcd_backup_installed
  register: __etcd_backup_taker
  run_once: true

- name: Explain why the leader's host takes the snapshot
  ansible.builtin.debug:
    msg: >-
      {{ inventory_hostname }} runs the etcd leader, but takes the snapshot of {{ __etcd_backup_taker.member }}: no
      follower's host in this run can reach etcd
  when: inventory_hostname == __etcd_backup_taker.host and __etcd_backup_taker.beside_leader

- name: Take, verify and test a snapshot
  kubeops.cluster.etcd_snapshot:
    state: taken
    schedule: "{{ etcd_backup_schedule }}"
    prove: "{{ etcd_backup_prove }}"
    cluster_name: "{{ __etcd_backup_options.cluster_name | default(omit) }}"
    directory: "{{ __etcd_backup_options.directory }}"
    canary: "{{ __etcd_backup_options.canary | default(omit) }}"
    bin_dir: "{{ __etcd_backup_options.bin_dir | default(omit) }}"
    compression: "{{ __etcd_backup_options.compression | default(omit) }}"
    encryption: "{{ __etcd_backup_options.encryption | default(omit) }}"
    encryption_file: "{{ __etcd_backup_options.encryption_file | default(omit) }}"
    recipients_file: "{{ __etcd_backup_options.recipients_file }}"
    kubernetes_version: "{{ __etcd_backup_options.kubernetes_version }}"
    endpoints: "{{ __etcd_backup_options.endpoints | default(omit) }}"
    ca_file: "{{ __etcd_backup_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_backup_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_backup_options.key_file | default(omit) }}"
  vars:
    __etcd_backup_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:saved',
                per_host={'installed': '__etcd_backup_installed'}) }}
  register: __etcd_backup_taken
  # A snapshot whose test restore could not run is still copied and uploaded. The last task then fails.
  failed_when: __etcd_backup_taken is failed and __etcd_backup_taken.snapshot is not defined
  when: inventory_hostname == __etcd_backup_taker.host

- name: Plan the remaining steps
  kubeops.cluster.role_plan:
    function: etcd/etcd_backup.py:parts
    inputs:
      taken: "{{ __etcd_backup_taken }}"
      chosen: "{{ __etcd_backup_taker.host }}"
  register: __etcd_backup

# From here on, no other host takes over if the chosen host fails. A failed step does not stop the others. Retention
# comes first, so that a slow target cannot cause this disk to fill up.
- name: Start with an empty list of failures
  ansible.builtin.set_fact:
    __etcd_backup_failed: []

- name: Apply retention, send copies, write metrics, set up the timer
  ansible.builtin.include_tasks: part.yml
  loop: "{{ __etcd_backup.parts }}"
  loop_control:
    loop_var: __etcd_backup_part

- name: Print the result in one line
  ansible.builtin.debug:
    msg: "{{ __etcd_backup.line }}"
  when: __etcd_backup.line | length > 0 and __etcd_backup_failed | length == 0

- name: Report the result to workflows
  kubeops.cluster.role_plan:
    function: etcd/etcd_backup.py:outcome
    inputs:
      taken: "{{ __etcd_backup_taken }}"
      failures: "{{ __etcd_backup.unproven + __etcd_backup_failed }}"
  when: __etcd_backup.line | length > 0

- name: Fail if the test restore could not run, or a step failed
  ansible.builtin.fail:
    msg: "{{ (__etcd_backup.unproven + __etcd_backup_failed) | join(' ') }}"
  when: (__etcd_backup.unproven + __etcd_backup_failed) | length > 0
