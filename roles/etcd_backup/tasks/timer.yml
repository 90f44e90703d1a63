# SPDX-License-Identifier: GPL-3.0-or-later
# Sets up scheduled backups on a new host, without taking a snapshot.
---
- name: Set up complete backups
  ansible.builtin.include_tasks: "{{ 'keys' if groups['etcd'] | default([]) else 'recipients' }}.yml"
  when: etcd_backup_recipients | default([], true) | length > 0

- name: Set up the timer
  ansible.builtin.include_tasks: timer_present.yml
  when: groups | kubeops.cluster.etcd_group in group_names
