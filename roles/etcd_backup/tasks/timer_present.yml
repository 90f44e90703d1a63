# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create the backup program's directory
  ansible.builtin.file:
    path: "{{ __etcd_backup.program | dirname }}"
    state: directory
    mode: "0755"

- name: Install the backup program
  ansible.builtin.copy:
    src: "{{ lookup('kubeops.cluster.node_program', '_etcd.ship.unattended') }}"
    dest: "{{ __etcd_backup.program }}"
    mode: "0755"

# Every host reports its own snapshots. An existing directory keeps its other permissions.
- name: Create the metric directory
  ansible.builtin.file:
    path: "{{ etcd_backup_metric_directory }}"
    state: directory
    mode: u+rwx
  when: etcd_backup_metric_directory | length > 0

- name: Write settings, service and timer
  kubeops.cluster.managed_files:
    files: "{{ __etcd_backup_options.files }}"
    services: "{{ __etcd_backup_options.services }}"
  vars:
    __etcd_backup_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:timer',
                per_host={'installed': '__etcd_backup_installed'}) }}
