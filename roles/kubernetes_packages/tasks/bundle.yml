# SPDX-License-Identifier: GPL-3.0-or-later
---
# CRI-O cannot import an image archive itself. podman shares its image store.
- name: Install podman to import images into CRI-O
  kubeops.cluster.packages:
    packages: [{name: podman}]
    services: false
    keys: "{{ __kubernetes_packages_options['keys'] }}"
    contents: "{{ __kubernetes_packages_options.contents }}"
    proxies: "{{ __kubernetes_packages_options.proxies }}"
  vars:
    __kubernetes_packages_options: "{{ lookup('kubeops.cluster.module_options', 'create/repositories.py:access') }}"
  when: __kubeops_container_runtime | default(kubeops_container_runtime | default('')) == 'crio'

- name: Keep CRI-O from using podman's network for pods
  kubeops.cluster.managed_files:
    files: "{{ __kubernetes_packages_options.files }}"
  vars:
    __kubernetes_packages_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/kubernetes_packages.py:image_importer_network') }}
  when:
    - __kubeops_container_runtime | default(kubeops_container_runtime | default('')) == 'crio'
    - __kubernetes_packages_options | length > 0

- name: Binaries, CNI plugins and images
  kubeops.cluster.bundle_install:
    bundle: "{{ __kubernetes_packages_options.bundle }}"
    bundle_on_node: "{{ __kubernetes_packages_options.bundle_on_node | default(omit) }}"
    kubernetes_version: "{{ __kubernetes_packages_options.kubernetes_version }}"
    control_plane: "{{ __kubernetes_packages_options.control_plane }}"
    test_images: "{{ __kubernetes_packages_options.test_images }}"
    tools: "{{ __kubernetes_packages_options.tools }}"
    runtime: "{{ __kubernetes_packages_options.runtime }}"
    socket: "{{ __kubernetes_packages_options.socket }}"
    bin_dir: "{{ __kubernetes_packages_options.bin_dir }}"
    cni_bin_dir: "{{ __kubernetes_packages_options.cni_bin_dir }}"
    allow_version_change: "{{ __kubernetes_packages_options.allow_version_change }}"
  vars:
    __kubernetes_packages_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/kubernetes_packages.py:bundle') }}
  when: __kubernetes_packages_options | length > 0

- name: Observe the node
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Write the kubelet's systemd unit
  kubeops.cluster.managed_files:
    files: "{{ __kubernetes_packages_options.files }}"
    services: "{{ __kubernetes_packages_options.services }}"
  vars:
    __kubernetes_packages_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/kubernetes_packages.py:kubelet_unit') }}
  when: __kubernetes_packages_options | length > 0
  register: __kubernetes_packages_unit

- name: Restart the kubelet if its unit changed
  kubeops.cluster.runtime_restart:
    units: [kubelet]
  when: __kubernetes_packages_unit.restarts_due | length > 0
  throttle: 1
