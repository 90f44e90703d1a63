# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Result - list the snapshots on the targets
  kubeops.cluster.role_plan: {function: "etcd/etcd_fetch.py:listing"}
  register: __etcd_fetch_listing
  run_once: true

- name: Fail if a target could not be listed
  ansible.builtin.fail:
    msg: "{{ __etcd_fetch_listing.unreadable | join(' ') }}"
  when: __etcd_fetch_listing.unreadable | length > 0
  run_once: true
