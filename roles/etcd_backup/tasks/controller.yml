# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Copy the snapshot to the controller
  ansible.builtin.include_tasks: to_controller.yml
  vars:
    __etcd_backup_source: "{{ __etcd_backup_taken.snapshot }}"

# This needs neither the decryption key nor a decompression tool. It also syncs the copy to disk before older snapshots
# are pruned.
- name: Verify the copy
  kubeops.cluster.etcd_snapshot:
    state: stored
    path: "{{ __etcd_backup_controller_directory }}/{{ __etcd_backup_taken.snapshot | basename }}"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}

- name: Remove old snapshots from the controller
  kubeops.cluster.etcd_snapshot:
    state: pruned
    cluster_name: "{{ etcd_backup_cluster_name }}"
    directory: "{{ __etcd_backup_controller_directory }}"
    retention: "{{ __etcd_backup_controller_retention }}"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
