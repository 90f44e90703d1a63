# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create the restore directory
  ansible.builtin.file:
    path: "{{ __etcd_restore.directory }}"
    state: directory
    mode: "0700"

- name: Copy the snapshot and its manifest
  ansible.builtin.copy:
    src: "{{ item }}"
    dest: "{{ __etcd_restore.directory }}/"
    mode: "0600"
  loop: "{{ __etcd_restore_snapshot.files }}"
  register: __etcd_restore_copied
  diff: false

- name: Copy the decryption key
  ansible.builtin.copy:
    src: "{{ __etcd_restore_snapshot.key }}"
    dest: "{{ __etcd_restore.key }}"
    mode: "0600"
  diff: false
  no_log: true
  when: __etcd_restore_snapshot.key is defined

- name: Install etcdutl
  ansible.builtin.include_tasks: program.yml
