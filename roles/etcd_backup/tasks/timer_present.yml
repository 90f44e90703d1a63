# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Backup program
  ansible.builtin.import_tasks: program.yml

# Every host reports its own snapshots. An existing directory keeps its other permissions.
- name: Create the metric directory
  ansible.builtin.file:
    path: "{{ etcd_backup_metric_directory }}"
    state: directory
    mode: u+rwx
  when: etcd_backup_metric_directory is truthy

- name: Write settings, service and timer
  kubeops.cluster.managed_files:
    files: "{{ __etcd_backup_options.files }}"
    services: "{{ __etcd_backup_options.services }}"
  vars:
    __etcd_backup_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:timer',
                per_host={'installed': '__etcd_backup_installed'}) }}
