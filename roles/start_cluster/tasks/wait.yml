# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Set the deadline for the machines
  kubeops.cluster.role_plan:
    function: power/start_cluster.py:deadline
  register: __start_cluster_deadline
  run_once: true

- name: Wait for the machines
  ansible.builtin.wait_for_connection:
    sleep: 5
    timeout: "{{ __start_cluster_options.timeout }}"
  vars:
    __start_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'power/start_cluster.py:remaining', until=__start_cluster_deadline) }}
  # The cluster starts without a machine that stays away.
  failed_when: false
  when: not ansible_check_mode
