# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install from the bundle
  ansible.builtin.include_tasks: bundle.yml
  when: kubeops_package_source | default('repository', true) == 'bundle'

- name: Install from the package repository
  ansible.builtin.include_tasks: repository.yml
  when: kubeops_package_source | default('repository', true) == 'repository'

- name: Start the stopped kubelet of a node that has joined
  kubeops.cluster.managed_files:
    files: "{{ __kubernetes_packages_options.files }}"
    services: "{{ __kubernetes_packages_options.services }}"
  vars:
    __kubernetes_packages_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/kubernetes_packages.py:stopped_kubelet') }}
  when: __kubernetes_packages_options | length > 0
