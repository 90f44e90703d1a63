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
  when: __etcd_backup_timer == 'present'

- name: Restart that service with a new program  # noqa: command-instead-of-module no-handler
  ansible.builtin.command:
    argv: [systemctl, try-restart, kubeops-etcd-keys]
    removes: /etc/systemd/system/kubeops-etcd-keys.service
  when: __etcd_backup_program_copy is changed

- name: Store the keys
  ansible.builtin.import_tasks: store_keys.yml

- name: Remove the service from control plane nodes
  ansible.builtin.include_tasks: timer_absent.yml
  when: __etcd_backup_timer == 'absent' and 'etcd' not in group_names
