# SPDX-License-Identifier: GPL-3.0-or-later
# Copies __etcd_backup_source, a snapshot on this host, to __etcd_backup_controller_directory.
---
- name: Backup key
  ansible.builtin.import_tasks: share.yml

- name: Copy the snapshot to the controller, encrypted
  kubeops.cluster.node_step:
    function: etcd/etcd_backup_take.py:to_controller
    inputs:
      shared: "{{ __etcd_backup_shared }}"
      path: "{{ __etcd_backup_source }}"
  register: __etcd_backup_copied
