# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Require every host to be prepared
  kubeops.cluster.role_plan: {function: "etcd/etcd_restore.py:refuse_partial"}
  run_once: true

- name: Record the unfinished rebuild
  kubeops.cluster.managed_files:
    files: "{{ __rebuild_cluster_options.files }}"
  vars:
    __rebuild_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'rebuild/options.py:mark',
                backup=__rebuild_cluster_backup) }}
  when: inventory_hostname in __rebuild_cluster.marked

- name: Copy the snapshot
  ansible.builtin.copy:
    src: "{{ __rebuild_cluster_backup.file }}"
    dest: "{{ __rebuild_cluster_directory }}/"
    mode: "0600"
    decrypt: false
  diff: false
  when: inventory_hostname in __rebuild_cluster.members

- name: Restore the backup timer's settings and credentials
  kubeops.cluster.etcd_backup:
    state: written
    options: "{{ __rebuild_cluster_options.options }}"
  vars:
    __rebuild_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'rebuild/options.py:timer_files',
                backup=__rebuild_cluster_backup) }}
  when: inventory_hostname in __rebuild_cluster.members
