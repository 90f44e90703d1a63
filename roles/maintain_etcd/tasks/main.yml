# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether an interrupted run left the cluster lock
  ansible.builtin.command:
    argv: [grep, --line-regexp, "{{ __maintain_etcd_options.interrupted }}", "{{ __maintain_etcd_options.lock }}"]
  vars:
    __maintain_etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/maintain_etcd.py:places') }}"
  register: __maintain_etcd_lock
  changed_when: false
  check_mode: false
  # grep fails if the lock is free, or is held by a run.
  failed_when: false
  # The quorum rules decide what may be done without this host.
  ignore_unreachable: true

- name: Fail if no host is reachable
  kubeops.cluster.role_plan:
    function: etcd/maintain_etcd.py:require_hosts
    per_host: {locks: __maintain_etcd_lock}
  run_once: true

- name: Skip unreachable hosts
  ansible.builtin.meta: end_host
  when: __maintain_etcd_lock.unreachable | default(false)

- name: Measure the free disk space
  ansible.builtin.command:
    argv: [stat, --file-system, "--format=%a %S", "{{ __maintain_etcd_options.data_dir }}"]
  vars:
    __maintain_etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/maintain_etcd.py:places') }}"
  register: __maintain_etcd_disk
  changed_when: false
  check_mode: false
  # An externally managed etcd has its data on other machines.
  failed_when: false

- name: Find what is due
  kubeops.cluster.etcd_member:
    state: defragmented
    free_share: "{{ maintain_etcd_free_share }}"
    free_mib: "{{ maintain_etcd_free_mib }}"
    endpoints: "{{ __maintain_etcd_options.endpoints }}"
    ca_file: "{{ __maintain_etcd_options.ca_file }}"
    cert_file: "{{ __maintain_etcd_options.cert_file }}"
    key_file: "{{ __maintain_etcd_options.key_file }}"
  vars:
    __maintain_etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/maintain_etcd.py:connection') }}"
  register: __maintain_etcd_seen
  changed_when: false
  check_mode: true
  # One response is enough. The next task reports errors and refusals.
  failed_when: false

- name: Plan the maintenance
  kubeops.cluster.node_step:
    function: etcd/maintain_etcd.py:plan
    per_host: {seen: __maintain_etcd_seen, disks: __maintain_etcd_disk, locks: __maintain_etcd_lock}
  register: __maintain_etcd
  run_once: true

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: maintain_etcd
    changes: "{{ __maintain_etcd.changes }}"
  run_once: true

- name: Maintain etcd
  ansible.builtin.import_tasks: maintain.yml
  when: __maintain_etcd.locks and not ansible_check_mode

- name: Result - show the databases
  kubeops.cluster.role_plan:
    function: etcd/maintain_etcd.py:summary
    inputs: {before: "{{ __maintain_etcd_seen }}", after: "{{ __maintain_etcd_cleared }}"}
  when: inventory_hostname == __maintain_etcd.asker
