# SPDX-License-Identifier: GPL-3.0-or-later
---
# A resumed run compares the manifests with this kubeadm's output, and the next kubeadm is installed before they change.
- name: Create a directory for the current kubeadm
  ansible.builtin.file:
    path: "{{ __upgrade_cluster_releases }}/v{{ ansible_facts.kubeops_upgrade.binaries.kubeadm }}"
    state: directory
    mode: "0755"

- name: Copy the current kubeadm
  ansible.builtin.copy:
    src: "{{ __upgrade_cluster_options.src }}"
    dest: "{{ __upgrade_cluster_releases }}/v{{ ansible_facts.kubeops_upgrade.binaries.kubeadm }}/kubeadm"
    remote_src: true
    force: false
    mode: "0755"
  vars:
    __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:current_kubeadm') }}"
  when: not ansible_check_mode
