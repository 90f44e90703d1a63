# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Create ServiceCIDRs that the way back needs again
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: add_service_subnets
      settings: "{{ __migrate_cluster_plan.settings.services }}"
  run_once: true

- name: Delete the unwanted ServiceCIDRs
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: remove_service_subnets
      settings: "{{ __migrate_cluster_plan.settings.services }}"
  run_once: true

- name: Allow only the wanted Service subnets in the firewall
  kubeops.cluster.node_firewall:
    sources: "{{ __migrate_cluster_options.sources }}"
    own_subnets: "{{ __migrate_cluster_options.own_subnets }}"
    ports: "{{ __migrate_cluster_options.ports }}"
    public_ports: "{{ __migrate_cluster_options.public_ports }}"
    public: "{{ __migrate_cluster_options.public }}"
    pod_subnets: "{{ __migrate_cluster_options.pod_subnets }}"
    service_subnets: "{{ __migrate_cluster_options.service_subnets }}"
    interface: "{{ __migrate_cluster_options.interface }}"
  vars:
    __migrate_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/firewall.py:rules') }}
  when: __migrate_cluster_options | length > 0
