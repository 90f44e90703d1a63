# SPDX-License-Identifier: GPL-3.0-or-later
# Installs the binaries in __upgrade_cluster_programs, which download.yml has brought to the node.
---
- name: Install from the bundle
  when: kubeops_package_source | default('repository', true) == 'bundle'
  block:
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
      when: not ansible_check_mode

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
      when: "'kubeadm' in __upgrade_cluster_programs"

    # All are in place now, so this only reads them. repair_cluster compares the binaries with these checksums.
    - name: Record the checksums of the new binaries
      kubeops.cluster.bundle_install:
        bundle: "{{ __upgrade_cluster_bundle }}"
        bundle_on_node: "{{ kubeops_bundle_on_node | default('', true) }}"
        kubernetes_version: "{{ upgrade_cluster_hop.to }}"
        kinds: [binary]
        bin_dir: "{{ __upgrade_cluster_options.bin_dir }}"
        tools: "{{ __upgrade_cluster_options.tools | default(omit) }}"
        cni_bin_dir: "{{ __upgrade_cluster_options.cni_bin_dir | default(omit) }}"
        allow_version_change: true
      vars:
        __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:tools') }}"
      when: "'kubelet' in __upgrade_cluster_programs and not ansible_check_mode"

- name: Install the downloaded packages
  ansible.builtin.include_role:
    name: kubeops.cluster.kubernetes_packages
  vars:
    kubernetes_packages_version: "{{ upgrade_cluster_hop.to }}"
    kubernetes_packages_step: install
    kubernetes_packages_names: "{{ __upgrade_cluster_programs }}"
    kubernetes_packages_allow_version_change: true
  when: kubeops_package_source | default('repository', true) != 'bundle'
