# SPDX-License-Identifier: GPL-3.0-or-later
# Runs before certificates are issued: peers keep using a member's old address, and certificates for a new address would
# not cover it.
---
- name: Check for current and earlier etcd data
  ansible.builtin.stat:
    path: "{{ item }}"
    get_checksum: false
    get_mime: false
    get_attributes: false
  loop: ["{{ etcd_data_dir }}/member/snap/db", /etc/etcd/started]
  register: __etcd_data_stats

- name: Read the member's current addresses
  ansible.builtin.command:
    argv: [grep, --extended-regexp, ^ETCD_(ADVERTISE_CLIENT_URLS|INITIAL_ADVERTISE_PEER_URLS|DATA_DIR)=, /etc/etcd/etcd.env]
  register: __etcd_current_settings
  changed_when: false
  # grep fails on a new host, which has no such file.
  failed_when: false
  check_mode: false

- name: Refuse to move members that hold data
  kubeops.cluster.role_plan:
    function: etcd/etcd.py:refuse_moves
    per_host:
      stats: __etcd_data_stats
      settings: __etcd_current_settings
  any_errors_fatal: true

- name: Refuse to replace an externally managed etcd
  ansible.builtin.import_tasks: other_etcd.yml
