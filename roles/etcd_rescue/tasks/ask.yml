# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Inspect the etcd data directories
  ansible.builtin.include_tasks: look.yml

- name: Query the etcd member on every host
  kubeops.cluster.etcd_snapshot:
    member: "{{ __etcd_rescue_options.member }}"
    endpoints: "{{ __etcd_rescue_options.endpoints }}"
    ca_file: "{{ __etcd_rescue_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_rescue_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_rescue_options.key_file | default(omit) }}"
  vars:
    __etcd_rescue_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_rescue.py:question') }}"
  when: __etcd_rescue_options | length > 0
  register: __etcd_rescue_asked
  check_mode: true
  changed_when: false
  # Crashing members and expired certificates are expected here; the next task evaluates the errors.
  failed_when: false

- name: Decide whether there is a quorum
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:quorum
    per_host:
      asked: __etcd_rescue_asked
      disks: __etcd_rescue_disk
  register: __etcd_rescue
  run_once: true
