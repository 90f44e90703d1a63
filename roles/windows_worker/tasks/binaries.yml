# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Fetch binaries and archives
  ansible.builtin.include_tasks: download.yml
  vars:
    __windows_worker_wanted: "{{ __windows_worker.binaries + __windows_worker.archives }}"

- name: Extract archives
  ansible.windows.win_powershell:
    script: "{{ __windows_worker_options.script }}"
    parameters: "{{ __windows_worker_options.parameters }}"
    error_action: "{{ __windows_worker_options.error_action }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:unpack',
                name=item) }}
  loop: "{{ __windows_worker.archives }}"

# The next run takes the kubelet's version as that of all Kubernetes binaries.
- name: Install the kubelet last
  ansible.builtin.include_tasks: download.yml
  vars:
    __windows_worker_wanted: "{{ __windows_worker.kubelets }}"

- name: Allow SYSTEM to run the binaries
  ansible.windows.win_powershell:
    script: "{{ __windows_worker_options.script }}"
    parameters: "{{ __windows_worker_options.parameters }}"
    error_action: "{{ __windows_worker_options.error_action }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:permissions',
                path=item) }}
  loop: "{{ __windows_worker.permissions }}"

- name: Add the Kubernetes binaries to PATH
  ansible.windows.win_path:
    elements: ["{{ item }}"]
    scope: machine
    state: present
  loop: "{{ __windows_worker.paths }}"
