# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Keep pods off workers that are down, until a later run has prepared them
  kubeops.cluster.node_drain:
    batches: ["{{ __migrate_cluster_plan.late }}"]
    reason: migrate_cluster
    state: cordoned
  run_once: true
  when: __migrate_cluster_network.mixes and __migrate_cluster_plan.late | length > 0

- name: Allow both pod networks and subnets in the firewall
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
      {{ lookup('kubeops.cluster.module_options', 'migration/steps.py:firewall_for_both',
                settings=__migrate_cluster_network) }}
  when: __migrate_cluster_options | length > 0

- name: Add the new pod subnet to the kubelet's IP address filter
  kubeops.cluster.managed_files:
    files: "{{ __migrate_cluster_options.files }}"
    services: "{{ __migrate_cluster_options.services }}"
  vars:
    __migrate_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'create/kubespray_units.py:admit_both') }}"
  when: __migrate_cluster_options | length > 0

- name: Keep pods in their network, and let them reach those of the other
  kubeops.cluster.migration:
    step: prepare_network
    settings: "{{ __migrate_cluster_network }}"
  when: __migrate_cluster_network.mixes

- name: Deploy the new pod network
  when: __migrate_cluster_network.deploys
  block:
    - name: Import its images from the bundle
      ansible.builtin.include_role: {name: kubeops.cluster.kubernetes_packages, tasks_from: bundle}
      vars:
        # The inventory may already name another runtime.
        __kubeops_container_runtime: >-
          {{ __migrate_cluster_node_state.state.kinds.runtime.name or kubeops_container_runtime | default('containerd', true) }}
      when: kubeops_package_source | default('repository', true) == 'bundle'

    - name: Apply its manifest beside the old network
      kubeops.cluster.node_step:
        function: migration/steps.py:deploy_network
        inputs: {nodes: "{{ __migrate_cluster_state.state.kinds.network.nodes }}"}
      run_once: true
      when: not __migrate_cluster_network.has_cilium

    - name: Install Cilium's chart, with an agent only on changed nodes
      kubeops.cluster.node_step:
        function: migration/cilium_release.py:install
        inputs: {settings: "{{ __migrate_cluster_network }}"}
      run_once: true
      when: __migrate_cluster_network.has_cilium

    - name: Wait for Cilium's operator
      kubeops.cluster.node_step:
        function: migration/steps.py:in_cluster
        options: {step: wait_for_operator}
      run_once: true
      when: __migrate_cluster_network.has_cilium

- name: Let kube-proxy and the pod network use the addresses of both states
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: accept_addresses
      settings: "{{ __migrate_cluster_network }}"
  run_once: true
  when: not __migrate_cluster_network.replaces_plugin

# Other changes of the manifest wait for the end, because the way back would not revert them.
- name: Let each node's change replace its agent of Calico, which saves a second pass over the nodes
  when: __migrate_cluster_network.holds_agents
  run_once: true
  block:
    - name: Check whether only the subnet of Calico's manifest has changed
      kubeops.cluster.node_step:
        function: migration/steps.py:calico_with
        inputs: {subnets: "{{ __migrate_cluster_network.entry.old.subnets }}"}
      check_mode: true
      changed_when: false
      register: __migrate_cluster_calico

    - name: Apply Calico's manifest with the new subnet, and suspend its rolling update
      kubeops.cluster.node_step:
        function: migration/steps.py:calico_with
        inputs: {subnets: "{{ __migrate_cluster_network.entry.new.subnets }}"}
      when: __migrate_cluster_calico.plan is defined and __migrate_cluster_calico.plan | length == 0

- name: Stop the allocation of pod CIDRs, one controller manager at a time
  kubeops.cluster.migration:
    step: controller_manager
    settings: "{{ __migrate_cluster_network | combine({'final': false}) }}"
  throttle: 1
  when: __migrate_cluster_network.renumbers and inventory_hostname in groups['control_plane']

- name: Route the old and the new pod CIDRs
  kubeops.cluster.cni_bridge:
    node_name: "{{ __migrate_cluster_options.node_name }}"
    nodes: "{{ __migrate_cluster_options.nodes }}"
    only_routes: true
  vars:
    __migrate_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'migration/steps.py:routes_for_both',
                settings=__migrate_cluster_network, nodes=__migrate_cluster_state.state.kinds.network.nodes) }}
  when: __migrate_cluster_network.renumbers and __migrate_cluster_network.keeps_bridge

- name: Wait for kube-proxy and the agents of the pod network
  kubeops.cluster.node_step:
    function: migration/steps.py:in_cluster
    options:
      step: wait_for_agents
      settings: {down: "{{ __migrate_cluster_plan.down }}"}
  run_once: true
  when: __migrate_cluster_network.forward

- name: Uncordon workers that have returned, and are prepared now
  kubeops.cluster.node_drain:
    batches: ["{{ __migrate_cluster_plan.returned }}"]
    reason: migrate_cluster
    state: schedulable
  run_once: true
  when: __migrate_cluster_plan.returned | length > 0
