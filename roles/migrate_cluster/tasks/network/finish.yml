# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Uninstall Cilium's chart on the way back
  kubeops.cluster.node_step: {function: "migration/cilium_release.py:uninstall"}
  run_once: true
  when: __migrate_cluster_network.has_cilium and not __migrate_cluster_network.forward

- name: Delete the old pod network's objects
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: remove_network
      settings: "{{ __migrate_cluster_network }}"
  run_once: true
  when: __migrate_cluster_network.replaces_plugin

- name: Apply the pod network's manifest as create_cluster does
  kubeops.cluster.node_step: {function: "create/network_rollout.py:apply_pod_network"}
  run_once: true
  when: __migrate_cluster_network.deploys or not __migrate_cluster_network.replaces_plugin

# After the old agents have ended, because each restarted agent takes back the routes that they may have replaced.
- name: Let Cilium enforce NetworkPolicies
  when: __migrate_cluster_network.plugin == 'cilium'
  run_once: true
  block:
    - name: Deploy Cilium's chart as create_cluster does
      kubeops.cluster.node_step: {function: "charts/cilium_rollout.py:apply"}

    - name: Delete the controller that has enforced NetworkPolicies
      kubeops.cluster.node_step:
        function: migration/steps.py:in_cluster
        options: {step: remove_policy_controller}

- name: Give kubeadm, kube-proxy and the pod network only the wanted addresses
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: keep_addresses
      settings: "{{ __migrate_cluster_network }}"
  run_once: true
  when: not __migrate_cluster_network.replaces_plugin

- name: Allocate pod CIDRs from the wanted subnet, one controller manager at a time
  kubeops.cluster.migration:
    step: controller_manager
    settings: "{{ __migrate_cluster_network | combine({'final': true}) }}"
  throttle: 1
  when: not __migrate_cluster_network.replaces_plugin and inventory_hostname in groups['control_plane']

- name: Route only the wanted pod CIDRs
  ansible.builtin.include_role: {name: kubeops.cluster.cni, tasks_from: bridge}
  when: __migrate_cluster_network.keeps_bridge

- name: Wait for kube-proxy and the agents of the remaining pod network
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: wait_for_agents
      settings: "{{ __migrate_cluster_network }}"
  run_once: true

- name: Remove the old pod network's files, interfaces, routes and rules
  kubeops.cluster.migration:
    step: clean_network
    settings: "{{ __migrate_cluster_network }}"

- name: Allow only the wanted pod network and subnet in the firewall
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

- name: Remove the old pod subnet from the kubelet's IP address filter
  kubeops.cluster.managed_files:
    files: "{{ __migrate_cluster_options.files }}"
    services: "{{ __migrate_cluster_options.services }}"
  vars:
    __migrate_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'create/kubespray_units.py:admit') }}"
  when: __migrate_cluster_options | length > 0

- name: Remove the labels and objects of the migration
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: clean_cluster
      settings: "{{ __migrate_cluster_network }}"
  run_once: true
