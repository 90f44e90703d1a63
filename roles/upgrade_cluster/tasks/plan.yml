# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the remaining upgrade
  ansible.builtin.include_role:
    name: kubeops.cluster.plan_upgrade

- name: Check that every kubelet supports the API servers of the next minor version
  kubeops.cluster.version_skew:
    observed: "{{ __upgrade_cluster_options.observed }}"
  vars:
    ansible_become: false
    __upgrade_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:skew', seen=__plan_upgrade_seen) }}
  delegate_to: localhost
  become: false
  run_once: true
  when: __upgrade_cluster_options | length > 0
