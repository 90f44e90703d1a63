# SPDX-License-Identifier: GPL-3.0-or-later
# Installs the binaries in __upgrade_cluster_programs, which download.yml has brought to the node.
---
- name: Install the binaries from the bundle
  ansible.builtin.copy:
    src: "{{ __upgrade_cluster_release }}/{{ item }}"
    dest: "{{ __upgrade_cluster_options.dest }}"
    remote_src: true
    mode: "0755"
  vars:
    __upgrade_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:binary', name=item) }}
  loop: "{{ __upgrade_cluster_programs }}"
  when: __upgrade_cluster_from_bundle and not ansible_check_mode

- name: Install the downloaded packages
  ansible.builtin.include_role:
    name: kubeops.cluster.kubernetes_packages
  vars:
    kubernetes_packages_version: "{{ upgrade_cluster_hop.to }}"
    kubernetes_packages_step: install
    kubernetes_packages_names: "{{ __upgrade_cluster_programs }}"
    kubernetes_packages_allow_version_change: true
  when: not __upgrade_cluster_from_bundle
