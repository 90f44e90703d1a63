# SPDX-License-Identifier: GPL-3.0-or-later
---
# A backup target that is down does not stop an upgrade.
- name: Take a backup
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: take}
  vars:
    __etcd_backup_directory: "{{ upgrade_cluster_snapshot_directory }}"
    __etcd_backup_strict: false

- name: Require its test restore
  ansible.builtin.fail:
    msg: >-
      The backup was not verified by a test restore, so the run stops. Seen: {{ __etcd_backup_result.failures | join(' ') }}
      Fix: correct that, or continue without the test with -e upgrade_cluster_snapshot_prove=false.
  run_once: true
  when: upgrade_cluster_snapshot_prove | bool and __etcd_backup_result.manifest.proof | default(true) is none
