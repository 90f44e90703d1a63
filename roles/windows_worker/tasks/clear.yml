# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove the downloads of the upgrade
  ansible.windows.win_file:
    path: "{{ __windows_worker_options.path }}"
    state: absent
  vars:
    ansible_become: "{{ __windows_worker_become }}"
    __windows_worker_options: "{{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:downloads') }}"
