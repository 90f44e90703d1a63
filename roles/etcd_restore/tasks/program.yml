# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install binaries from the bundle
  kubeops.cluster.bundle_install:
    bundle: "{{ __etcd_restore_options.bundle }}"
    bundle_on_node: "{{ __etcd_restore_options.bundle_on_node | default(omit) }}"
    kubernetes_version: "{{ __etcd_restore_options.kubernetes_version }}"
    kinds: "{{ __etcd_restore_options.kinds }}"
    tools: "{{ __etcd_restore_options.tools }}"
    bin_dir: "{{ __etcd_restore_options.bin_dir }}"
  vars:
    __etcd_restore_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd_restore.py:programs') }}"
  when: __etcd_restore_options | length > 0
  register: __etcd_restore_programs
