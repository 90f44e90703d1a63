# SPDX-License-Identifier: GPL-3.0-or-later
# Downloads the binaries of an upgrade without replacing those in use.
---
- name: Gather node facts
  kubeops.cluster.node_facts:

- name: Plan the downloads
  kubeops.cluster.role_plan: {function: "windows/windows_worker.py:prefetched"}
  register: __windows_worker

- name: Create the download directory
  ansible.windows.win_powershell:
    script: "{{ __windows_worker_options.script }}"
    parameters: "{{ __windows_worker_options.parameters }}"
    error_action: "{{ __windows_worker_options.error_action }}"
  vars:
    ansible_become: "{{ __windows_worker_become }}"
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:directories',
                paths=__windows_worker.directories) }}

- name: Download binaries
  ansible.builtin.include_tasks: download.yml
  vars:
    ansible_become: "{{ __windows_worker_become }}"
    __windows_worker_wanted: "{{ __windows_worker.binaries }}"
