# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Upgrade the container runtime
  ansible.builtin.include_role:
    name: kubeops.cluster.container_runtime
  vars:
    container_runtime_allow_version_change: true
    container_runtime_step: install
    # The node has the sandbox image of this step, but not yet that of the final version.
    container_runtime_kubernetes_version: "{{ __upgrade_cluster_version }}"
  when: upgrade_cluster_runtime | bool

- name: Update the sandbox image
  ansible.builtin.include_tasks: sandbox_image.yml
  when: upgrade_cluster_hop.to | length > 0 and not upgrade_cluster_runtime | bool

- name: Install the new kubelet
  ansible.builtin.include_tasks: new_kubelet.yml
  when: upgrade_cluster_hop.to | length > 0

- name: Update the operating system packages
  ansible.builtin.include_tasks:
    file: os_packages.yml
    apply:
      environment: "{{ __upgrade_cluster_environment }}"
  when: upgrade_cluster_os_packages | bool

- name: Harden the files that were replaced
  kubeops.cluster.node_hardening:

- name: Run the hook drained_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.drained_node }}"
  when: upgrade_cluster_hooks.drained_node is defined

- name: Check whether the node needs a reboot
  kubeops.cluster.patch_facts:
    packages: false
  register: __upgrade_cluster_pending
  when: upgrade_cluster_reboot_if_required | bool

- name: Hand over etcd leadership and the virtual address
  kubeops.cluster.node_step: {name: upgrade_shutdown}
  register: __upgrade_cluster_shutdown
  when: __upgrade_cluster_reboots and upgrade_cluster_group == 'control_plane'

- name: Hand over the virtual address of a worker that is also a load balancer
  kubeops.cluster.virtual_address:
  when:
    - __upgrade_cluster_reboots and upgrade_cluster_group != 'control_plane'
    - inventory_hostname in __upgrade_cluster_run.load_balancers

- name: Reboot
  ansible.builtin.reboot:
    reboot_timeout: "{{ upgrade_cluster_reboot_timeout }}"
  register: __upgrade_cluster_rebooted
  when: __upgrade_cluster_reboots

- name: Restart the kubelet, and wait until the node is Ready
  kubeops.cluster.kubelet_upgrade:
    version: "{{ __upgrade_cluster_version }}"
    state: "{{ 'rebooted' if __upgrade_cluster_rebooted.rebooted | default(false) else 'running' }}"
