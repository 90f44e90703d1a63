# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the backup settings, and share the backup key
  kubeops.cluster.node_step: {function: "etcd/etcd_backup_share.py:share"}
  register: __etcd_backup_shared
  run_once: true

# For a host without python3-cryptography, and for recipients that are SSH keys.
- name: Install age if the node has a package mirror
  ansible.builtin.include_role:
    name: kubeops.cluster.node_prep
    tasks_from: packages
  vars:
    __node_prep_packages: [age]
    __node_prep_optional: true
  when: inventory_hostname in __etcd_backup_shared.without_age
