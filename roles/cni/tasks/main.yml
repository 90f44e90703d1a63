# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Load the variables of the test pods
  ansible.builtin.include_role: {name: kubeops.cluster.cluster_verify, tasks_from: variables, public: true}
  run_once: true

- name: Finish a change of kube-proxy's mode
  # Runs kube_proxy_mode on any control plane node that responds: create/network_rollout.py:finish_proxy_mode
  kubeops.cluster.node_step:
    name: finish_kube_proxy_mode
    inputs: {switched: "{{ __cni_proxy_mode | default({}) }}"}
  run_once: true

- name: Apply the pod network manifest
  # Runs pod_network on the controller, which calls nodes: create/network_rollout.py:apply_pod_network
  kubeops.cluster.node_step:
    name: pod_network
  register: __cni_result
  run_once: true

- name: Deploy Cilium's chart
  # Runs on the controller, which calls nodes: charts/cilium_rollout.py:apply
  kubeops.cluster.node_step:
    name: cilium
  register: __cni_chart
  run_once: true
  when: cni_plugin == 'cilium'

- name: Apply network manifests for joining Windows workers
  # Runs kube_apply on any control plane node that responds: create/cluster.py:windows_pods
  kubeops.cluster.node_step:
    name: windows_pods
  run_once: true

- name: Remove unused network manifests for Windows workers
  # Runs kube_apply on any control plane node that responds: create/cluster.py:unneeded_windows
  kubeops.cluster.node_step:
    name: unneeded_windows
  run_once: true

- name: Configure the bridge network
  ansible.builtin.include_tasks: bridge.yml
  when: cni_plugin == 'bridge'

# A deleted Node gets a new pod CIDR when it registers again, but its pods keep their old addresses.
- name: Find pods with an address outside their node's pod CIDR
  # Runs pod_addresses_info on any control plane node that responds: create/cluster.py:unreachable_pods
  kubeops.cluster.node_step:
    name: unreachable_pods
  register: __cni_unreachable
  run_once: true

- name: Recreate pods with a stale address
  # Runs pod_addresses on the host: create/cluster.py:recreated_pods
  kubeops.cluster.node_step:
    name: recreated_pods
    inputs: {unreachable: "{{ __cni_unreachable }}"}
  when: __cni_unreachable.pods | length > 0

- name: Configure CoreDNS and the DNS cache
  # Runs cluster_dns on any control plane node that responds: create/dns.py:settings
  kubeops.cluster.node_step:
    name: dns_settings
  run_once: true

- name: Spread CoreDNS replicas across nodes
  # Runs coredns_spread on any control plane node that responds: create/cluster.py:dns
  kubeops.cluster.node_step:
    name: dns
  run_once: true
