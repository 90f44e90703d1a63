# SPDX-License-Identifier: GPL-3.0-or-later
# All nodes get their files before any is verified, because etcd members need each other.
---
- name: Take the API server out of service
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:begin", inputs: {repair: true}}
  when: inventory_hostname in __repair_cluster.in_maintenance

- name: Restore binaries, keys, certificates and kubeadm's files
  kubeops.cluster.node_repair:
    stage: write
    differences: "{{ __repair_cluster_due }}"
    peer: "{{ __diagnose_cluster_suspects.peer }}"

- name: Restore the runtime configuration and the kubelet's unit
  kubeops.cluster.managed_files:
    files: "{{ __repair_cluster_options.files }}"
  vars:
    __repair_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'health/repair.py:files', due=__repair_cluster_due) }}
  when: __repair_cluster_options | length > 0

- name: Restore swap, kernel modules and sysctls
  kubeops.cluster.node_settings:
    swap: "{{ __repair_cluster_options.swap }}"
    modules: "{{ __repair_cluster_options.modules }}"
    autoloaded_modules: "{{ __repair_cluster_options.autoloaded_modules }}"
    sysctls: "{{ __repair_cluster_options.sysctls }}"
    minimum_sysctls: "{{ __repair_cluster_options.minimum_sysctls }}"
    optional_sysctls: "{{ __repair_cluster_options.optional_sysctls }}"
  vars:
    __repair_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:kernel') }}"
  when: "'kernel' in __repair_cluster_due | map(attribute='source')"

- name: Restore haproxy and keepalived
  kubeops.cluster.node_step:
    function: create/load_balancer.py:balancer
  when: "'load_balancer' in __repair_cluster_due | map(attribute='source')"

- name: Restore the bridge and the routes to other nodes
  kubeops.cluster.cni_bridge:
    node_name: "{{ __repair_cluster_options.node_name }}"
    nodes: "{{ __repair_cluster_options.nodes }}"
    mtu: "{{ __repair_cluster_options.mtu }}"
  vars:
    __repair_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'create/cluster.py:bridge') }}"
  when:
    - "'bridge' in __repair_cluster_due | map(attribute='source')"
    - __repair_cluster_options | length > 0

- name: Restart what does not work, and verify the node
  kubeops.cluster.node_repair:
    stage: restart
    differences: "{{ __repair_cluster_due }}"

- name: Verify the API server and return it to service
  kubeops.cluster.node_step: {function: "nodes/maintenance.py:end", inputs: {repair: true}}
  when: inventory_hostname in __repair_cluster.in_maintenance
