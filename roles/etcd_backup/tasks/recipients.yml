# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the recipients of complete backups
  kubeops.cluster.managed_files:
    files: "{{ __etcd_backup_options.files }}"
  vars:
    __etcd_backup_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:recipients_file') }}"

- name: Look for age
  ansible.builtin.command:
    argv: [age, --version]
  register: __etcd_backup_age
  changed_when: false
  check_mode: false
  # The next task installs a missing binary.
  failed_when: false

# No rescue block: with any_errors_fatal, even a rescued failure drops the hosts that are outside the block.
- name: Install age if the node has a package mirror
  ansible.builtin.include_role:
    name: kubeops.cluster.node_prep
    tasks_from: packages
  vars:
    __node_prep_packages: [age]
    __node_prep_optional: true
  when: __etcd_backup_age.rc != 0

- name: Continue without age
  ansible.builtin.debug:
    msg: >-
      WARNING: age could not be installed, so the backup encrypts with python3-cryptography instead.
      Seen: {{ __node_prep_installed.seen | default(__node_prep_installed.msg, true) }}.
      Fix: without a package mirror, copy the binary from age's release to /usr/local/bin.
  when: __etcd_backup_age.rc != 0 and __node_prep_installed.msg is defined
