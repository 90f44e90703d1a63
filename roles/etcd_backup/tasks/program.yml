# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create the backup program's directory
  ansible.builtin.file:
    path: "{{ __etcd_backup_program | dirname }}"
    state: directory
    mode: "0755"

- name: Install the backup program
  ansible.builtin.copy:
    src: "{{ lookup('kubeops.cluster.node_program', '_operations.rebuild.program') }}"
    dest: "{{ __etcd_backup_program }}"
    mode: "0755"
  register: __etcd_backup_program_copy
