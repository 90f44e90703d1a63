# SPDX-License-Identifier: GPL-3.0-or-later
# Binaries go to a directory of their version, so nothing that runs is replaced. rehearse_upgrade uses this file too.
---
- name: Copy from the bundle
  when: kubeops_package_source | default('repository', true) == 'bundle'
  environment: "{{ __upgrade_cluster_environment }}"
  block:
    # Unpacking images keeps disks busy, and etcd waits for its disk: never on two members at once.
    - name: Copy images and binaries to control planes, one at a time
      kubeops.cluster.bundle_install:
        bundle: "{{ __upgrade_cluster_bundle }}"
        bundle_on_node: "{{ kubeops_bundle_on_node | default('', true) }}"
        kubernetes_version: "{{ upgrade_cluster_hop.to }}"
        kinds: [binary, image]
        control_plane: true
        bin_dir: "{{ __upgrade_cluster_release }}"
        runtime: "{{ kubeops_container_runtime | default('containerd', true) }}"
        socket: "{{ __upgrade_cluster_options.socket }}"
        allow_version_change: true
      vars:
        __upgrade_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:runtime_socket') }}
      throttle: 1
      when: inventory_hostname in groups['control_plane']

    - name: Copy images and binaries to all workers
      kubeops.cluster.bundle_install:
        bundle: "{{ __upgrade_cluster_bundle }}"
        bundle_on_node: "{{ kubeops_bundle_on_node | default('', true) }}"
        kubernetes_version: "{{ upgrade_cluster_hop.to }}"
        kinds: [binary, image]
        control_plane: false
        bin_dir: "{{ __upgrade_cluster_release }}"
        runtime: "{{ kubeops_container_runtime | default('containerd', true) }}"
        socket: "{{ __upgrade_cluster_options.socket }}"
        allow_version_change: true
      vars:
        __upgrade_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:runtime_socket') }}
      when: inventory_hostname not in groups['control_plane']

- name: Download from the repository
  when: kubeops_package_source | default('repository', true) != 'bundle'
  environment: "{{ __upgrade_cluster_environment }}"
  block:
    - name: Download packages
      ansible.builtin.include_role:
        name: kubeops.cluster.kubernetes_packages
      vars:
        kubernetes_packages_version: "{{ upgrade_cluster_hop.to }}"
        kubernetes_packages_step: download
        kubernetes_packages_allow_version_change: true

    # The installed kubeadm is replaced only when its node is upgraded.
    - name: Get the target kubeadm, which lists the images
      when: not ansible_check_mode
      block:
        - name: Create a directory for the target kubeadm
          ansible.builtin.file:
            path: "{{ __upgrade_cluster_release }}"
            state: directory
            mode: "0755"

        # dnf downloads nothing that is installed, as on a worker that lost its run between kubeadm and kubelet.
        - name: Use the installed kubeadm if it has the target version
          ansible.builtin.include_tasks: keep_kubeadm.yml
          when: ansible_facts.kubeops_upgrade.binaries.kubeadm | default('') == upgrade_cluster_hop.to

        - name: Unpack the target kubeadm
          kubeops.cluster.package_program:
            name: kubeadm
            version: "{{ upgrade_cluster_hop.to }}"
            repository: kubeops-kubernetes
            path: "{{ __upgrade_cluster_release }}/kubeadm"
