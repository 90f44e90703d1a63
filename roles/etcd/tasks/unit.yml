# SPDX-License-Identifier: GPL-3.0-or-later
# For a restore: a member starts only once it has data.
---
- name: Write settings and unit
  kubeops.cluster.managed_files:
    files: "{{ __etcd_options.files }}"
    services: "{{ __etcd_options.services }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:unit_files') }}"
