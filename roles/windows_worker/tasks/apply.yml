# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Prepare the server
  ansible.builtin.import_tasks: server.yml

- name: Stop the kubelet before its binary is replaced
  ansible.windows.win_service:
    name: "{{ item }}"
    state: stopped
  timeout: 300  # Stop-Service has no timeout
  loop: "{{ __windows_worker.kubelets }}"
  when: item in ansible_facts.kubeops_node.windows.services

- name: Install binaries
  ansible.builtin.import_tasks: binaries.yml

- name: Configure the services
  ansible.builtin.import_tasks: services.yml

- name: Regenerate the kubelet configuration
  kubeops.cluster.windows_kubeadm:
    command: upgrade_node
    config: "{{ __windows_worker_options.config | string }}"
    kubeadm: "{{ __windows_worker_options.kubeadm }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:kubelet_config') }}
  loop: "{{ __windows_worker.kubelet_configs }}"

- name: Restart the kubelet
  ansible.windows.win_service:
    name: "{{ item }}"
    state: restarted
    force_dependent_services: true
  timeout: 300
  loop: "{{ __windows_worker.kubelet_configs }}"
  when: item != 'kubelet' or ansible_facts.kubeops_node.kubernetes.state == 'complete'

- name: Join the cluster
  kubeops.cluster.windows_join:
    role: worker
    node: "{{ __windows_worker_options.node }}"
    extra: "{{ windows_worker_kubeadm_extra }}"
    programs: "{{ __windows_worker_options.programs }}"
    left_behind: "{{ __windows_worker_options.left_behind }}"
  vars:
    __windows_worker_options: "{{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:join') }}"
  loop: "{{ __windows_worker.joins }}"
