# SPDX-License-Identifier: GPL-3.0-or-later
# The unit is installed last. So an etcd host without it was reinstalled, or its setup was interrupted.
---
- name: Check whether the etcd unit is installed
  ansible.builtin.stat:
    path: /etc/systemd/system/etcd.service
    get_checksum: false
    get_mime: false
    get_attributes: false
  register: __etcd_restore_unit
  when: "'etcd' in group_names"

- name: Decide which hosts can start a member
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:roles
    inputs:
      bare: "{{ __etcd_restore_bare }}"
    per_host:
      units: __etcd_restore_unit
  register: __etcd_restore
