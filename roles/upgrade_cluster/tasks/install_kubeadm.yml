# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install kubeadm
  ansible.builtin.import_tasks: install_binaries.yml
  vars:
    __upgrade_cluster_programs: [kubeadm]

# To where the role kubernetes_packages installed them.
- name: Install tools and CNI plugins
  kubeops.cluster.bundle_install:
    bundle: "{{ __upgrade_cluster_bundle }}"
    bundle_on_node: "{{ kubeops_bundle_on_node | default('', true) }}"
    kubernetes_version: "{{ upgrade_cluster_hop.to }}"
    kinds: [tool, cni_plugins]
    bin_dir: "{{ __upgrade_cluster_options.bin_dir }}"
    tools: "{{ __upgrade_cluster_options.tools | default(omit) }}"
    cni_bin_dir: "{{ __upgrade_cluster_options.cni_bin_dir | default(omit) }}"
  vars:
    __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:tools') }}"
  when: __upgrade_cluster_from_bundle
