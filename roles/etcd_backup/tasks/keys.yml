# SPDX-License-Identifier: GPL-3.0-or-later
# With external etcd, the host that takes the snapshot gets the other hosts' keys from etcd.
---
- name: Validate the recipients
  kubeops.cluster.role_plan: {function: "etcd/etcd_backup.py:refuse"}

- name: Recipients
  ansible.builtin.import_tasks: recipients.yml

- name: Backup program
  ansible.builtin.import_tasks: program.yml

- name: Install the service that stores changed keys
  kubeops.cluster.managed_files:
    files: "{{ __etcd_backup_options.files }}"
    services: "{{ __etcd_backup_options.services }}"
  vars:
    __etcd_backup_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:keys_service') }}"
  when: etcd_backup_timer == 'present'

- name: Store the keys in etcd, encrypted
  ansible.builtin.command:
    argv: ["{{ __etcd_backup_program }}", store-keys]
  register: __etcd_backup_stored
  changed_when: __etcd_backup_stored.rc == 0
  # An etcd that takes no writes must still be backed up. The backup then checks the keys that were stored before.
  failed_when: false

- name: Report keys that could not be stored
  ansible.builtin.debug:
    msg: "WARNING: {{ __etcd_backup_stored.stderr }}"
  when: __etcd_backup_stored.rc | default(0) != 0

- name: Remove the service from control plane nodes
  ansible.builtin.include_tasks: timer_absent.yml
  when: etcd_backup_timer == 'absent' and 'etcd' not in group_names
