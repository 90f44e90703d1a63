# SPDX-License-Identifier: GPL-3.0-or-later
# A snapshot that was read from a disk has no keys, and is not encrypted. The rescue has succeeded, so nothing fails here.
---
- name: Back up the rescued cluster
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: take}
  vars:
    __etcd_backup_strict: false
    __etcd_backup_required: false

- name: Remove the snapshot that was read from this host's disk
  ansible.builtin.file:
    path: "{{ __etcd_rescue_salvaged.snapshot }}{{ item }}"
    state: absent
  loop: ["", .json]
  ignore_errors: true  # noqa: ignore-errors
  when: __etcd_backup_result.snapshot is truthy and __etcd_rescue_salvaged.snapshot is defined
