# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove old copies of replaced files, keys and etcd data
  kubeops.cluster.old_copies:
    days: "{{ __old_copies_options.days }}"
    keep_newest: "{{ __old_copies_options.keep_newest }}"
    data_dirs: "{{ __old_copies_options.data_dirs }}"
  vars:
    __old_copies_options: "{{ lookup('kubeops.cluster.module_options', 'create/old_copies.py:copies') }}"
  when:
    - inventory_hostname not in groups['windows_workers'] | default([])
    - __old_copies_options | length > 0
