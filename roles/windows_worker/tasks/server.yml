# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install Windows features
  ansible.windows.win_feature:
    name: ["{{ item }}"]
    state: present
  loop: "{{ __windows_worker.features }}"
  register: __windows_worker_features

- name: Reboot if required
  ansible.windows.win_reboot:
    reboot_timeout: "{{ windows_worker_reboot_timeout | int }}"
    msg: Kubernetes is being installed
  when: >-
    __windows_worker.reboots | length > 0
    or __windows_worker_features.results | default([]) | map(attribute='reboot_required', default=false) is any

- name: Create directories and restrict access to them
  ansible.windows.win_powershell:
    script: "{{ __windows_worker_options.script }}"
    parameters: "{{ __windows_worker_options.parameters }}"
    error_action: "{{ __windows_worker_options.error_action }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:directories',
                paths=__windows_worker.directories) }}
  when: __windows_worker.directories | length > 0
