# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install and hold the Kubernetes packages
  kubeops.cluster.packages:
    packages: "{{ __kubernetes_packages_options.packages }}"
    hold: "{{ __kubernetes_packages_options.hold }}"
    # ansible-lint takes the lookup's result for a string, which has a method of this name.
    replace: "{{ __kubernetes_packages_options.replace }}"  # noqa: jinja[invalid]
    advice: "{{ __kubernetes_packages_options.advice }}"
    repository: "{{ __kubernetes_packages_options.repository }}"
    read_lists: "{{ __kubernetes_packages_options.read_lists }}"
    keys: "{{ __kubernetes_packages_options['keys'] }}"
    contents: "{{ __kubernetes_packages_options.contents }}"
    proxies: "{{ __kubernetes_packages_options.proxies }}"
  vars:
    __kubernetes_packages_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/kubernetes_packages.py:packages') }}
  when: __kubernetes_packages_options | length > 0

- name: Enable the kubelet
  kubeops.cluster.managed_files:
    files: "{{ __kubernetes_packages_options.files }}"
    services: "{{ __kubernetes_packages_options.services }}"
  vars:
    __kubernetes_packages_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/kubernetes_packages.py:kubelet_unit') }}
  when: __kubernetes_packages_options | length > 0
