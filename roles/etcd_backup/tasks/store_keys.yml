# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Store the keys in etcd, encrypted
  ansible.builtin.command:
    argv: [/usr/local/lib/kubeops/etcd-backup, store-keys]
    removes: /etc/kubeops/etcd-backup-recipients
  register: __etcd_backup_stored
  changed_when: __etcd_backup_stored is changed and __etcd_backup_stored.rc == 0
  # An etcd that takes no writes must still be backed up. The backup then checks the keys that were stored before.
  failed_when: false

- name: Report keys that could not be stored
  ansible.builtin.debug:
    msg: "WARNING: {{ __etcd_backup_stored.stderr }}"
  when: __etcd_backup_stored.rc | default(0) != 0 and __etcd_backup_stored.stderr | default('') | length > 0
