# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the node
  kubeops.cluster.upgrade_node_facts:
    patches: "{{ __plan_upgrade_options.patches }}"
    patch_files: "{{ __plan_upgrade_options.patch_files }}"
    disk_paths: "{{ plan_upgrade_disk_free_mib | list }}"
    settle_timeout: "{{ plan_upgrade_settle_timeout }}"
    target: "{{ __plan_upgrade_options.target }}"
    repository: "{{ __plan_upgrade_source.repository }}"
  vars:
    __plan_upgrade_source: "{{ lookup('kubeops.cluster.module_options', 'create/repositories.py:of_upgrade') }}"
    __plan_upgrade_options: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:node_facts',
                plan_only=__rolling_update_operation is undefined) }}

- name: Observe the cluster
  kubeops.cluster.upgrade_cluster_facts:
    settle_timeout: "{{ plan_upgrade_settle_timeout }}"
    capacity: "{{ __plan_upgrade_options.capacity }}"
  vars:
    __plan_upgrade_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:cluster_facts') }}"
  run_once: true
  register: __plan_upgrade_seen
  # The plan reports this failure, together with the nodes' own findings, such as expired certificates.
  failed_when: false
