# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Load the variables of the test pods
  ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables, public: true}
  run_once: true

- name: Finish a change of kube-proxy's mode
  kubeops.cluster.node_step:
    function: create/network_rollout.py:finish_proxy_mode
    inputs: {switched: "{{ __cni_proxy_mode | default({}) }}"}
  run_once: true

# Before the pod network, after which preflight leaves them to migrate_cluster.
- name: Create the ServiceCIDRs of a new cluster
  kubeops.cluster.node_step:
    function: create/service_subnets.py:missing
  run_once: true

# Before the pod network, without which a cluster counts as new.
- name: Install or remove the NetworkPolicy controller
  kubeops.cluster.node_step:
    function: create/network_policies.py:controller
  register: __cni_policies
  run_once: true

- name: Remove the rules of a former NetworkPolicy controller
  kubeops.cluster.network_policies:
    state: "{{ __cni_options.state }}"
  vars:
    __cni_options: "{{ lookup('kubeops.cluster.module_options', 'create/network_policies.py:unused_rules') }}"
  when:
    - inventory_hostname not in groups['windows_workers'] | default([])
    - __cni_options | length > 0

- name: Apply the pod network manifest
  kubeops.cluster.node_step:
    function: create/network_rollout.py:apply_pod_network
  register: __cni_result
  run_once: true

- name: Deploy Cilium's chart
  kubeops.cluster.node_step:
    function: charts/cilium_rollout.py:apply
  register: __cni_chart
  run_once: true
  when: kubeops_cni | default('flannel', true) == 'cilium'

- name: Apply network manifests for joining Windows workers
  kubeops.cluster.node_step:
    function: create/cluster.py:windows_pods
  run_once: true

- name: Remove unused network manifests for Windows workers
  kubeops.cluster.node_step:
    function: create/cluster.py:unneeded_windows
  run_once: true

- name: Configure the bridge network
  ansible.builtin.include_tasks: bridge.yml
  when: kubeops_cni | default('flannel', true) == 'bridge'

# A deleted Node gets a new pod CIDR when it registers again, but its pods keep their old addresses.
- name: Find pods with an address outside their node's pod CIDR
  kubeops.cluster.node_step:
    function: create/cluster.py:unreachable_pods
  register: __cni_unreachable
  run_once: true

- name: Recreate pods with a stale address
  kubeops.cluster.pod_addresses:
    node_ranges: "{{ __cni_options.node_ranges | default(omit) }}"
    timeout: "{{ __cni_options.timeout }}"
  vars:
    __cni_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/cluster.py:recreated_pods',
                unreachable=__cni_unreachable) }}
  when:
    - __cni_unreachable.pods | default({}) | length > 0 or __cni_unreachable.unverified | default([]) | length > 0
    - inventory_hostname not in groups['windows_workers'] | default([])
    - __cni_options | length > 0

- name: Configure CoreDNS and the DNS cache
  kubeops.cluster.node_step:
    function: create/dns.py:settings
  run_once: true

- name: Remove Kubespray's nodelocaldns if nothing uses it
  kubeops.cluster.node_step:
    function: create/dns.py:retire_nodelocaldns
  run_once: true

- name: Spread CoreDNS replicas across nodes
  kubeops.cluster.node_step:
    function: create/cluster.py:dns
  run_once: true
