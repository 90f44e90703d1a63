# SPDX-License-Identifier: GPL-3.0-or-later
---
# A bundle needs no download. For that step, check mode verifies that it contains the runtime.
- name: Install from the bundle
  kubeops.cluster.bundle_install:
    bundle: "{{ __container_runtime_options.bundle }}"
    bundle_on_node: "{{ __container_runtime_options.bundle_on_node | default(omit) }}"
    kubernetes_version: "{{ __container_runtime_options.kubernetes_version }}"
    kinds: "{{ __container_runtime_options.kinds }}"
    runtimes: "{{ __container_runtime_options.runtimes }}"
  vars:
    __container_runtime_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/container_runtime_program.py:bundle') }}
  when: __container_runtime_options | length > 0
  check_mode: "{{ ansible_check_mode or container_runtime_step == 'download' }}"
  register: __container_runtime_program
  changed_when: __container_runtime_program.changed and container_runtime_step != 'download'
