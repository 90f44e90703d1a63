# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether the timer is installed
  ansible.builtin.stat:
    path: /etc/systemd/system/{{ item }}
  loop: [kubeops-etcd-backup.timer, kubeops-etcd-keys.service]
  register: __etcd_backup_unit

- name: Stop the timer
  ansible.builtin.systemd_service:
    name: "{{ item }}"
    state: stopped
    enabled: false
  loop: "{{ __etcd_backup_unit.results | selectattr('stat.exists') | map(attribute='item') }}"

- name: Remove the timer's units, settings and program
  kubeops.cluster.managed_files:
    files: "{{ __etcd_backup_options.files }}"
  vars:
    __etcd_backup_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:without_timer') }}"
