# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: List the snapshots on the targets
  # Decides on the controller: etcd/etcd_fetch.py:listing
  kubeops.cluster.role_plan: {role: etcd_fetch_listing}
  register: __etcd_fetch_listing
  run_once: true

- name: Fail if a target could not be listed
  ansible.builtin.fail:
    msg: "{{ __etcd_fetch_listing.unreadable | join(' ') }}"
  when: __etcd_fetch_listing.unreadable | length > 0
  run_once: true
