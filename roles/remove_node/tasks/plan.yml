# SPDX-License-Identifier: GPL-3.0-or-later
# Changes nothing. The cluster is never queried through a host that is being removed.
---
- name: Find out which hosts are reachable
  kubeops.cluster.node_facts:
  register: __remove_node_contact
  # A broken machine can still be removed from the cluster.
  ignore_errors: true
  ignore_unreachable: true

- name: Inspect the machines that will be removed
  ansible.builtin.include_role:
    name: kubeops.cluster.reset_node
    tasks_from: plan.yml
  when:
    - inventory_hostname in kubeops_leaving | kubeops.cluster.host_names
    - ansible_facts | kubeops.cluster.observed_node | length > 0

# Only for the remaining hosts: a removed host may rejoin at another address.
- name: Read settings that the inventory does not have
  ansible.builtin.include_role:
    name: kubeops.cluster.preflight
    tasks_from: live_settings
  when: inventory_hostname not in kubeops_leaving | kubeops.cluster.host_names

- name: Read the cluster
  kubeops.cluster.cluster_facts:
  register: __remove_node_cluster
  run_once: true
  # The next task says what to do then.
  failed_when: false

- name: Find Ready nodes whose kubelet could not be checked
  kubeops.cluster.role_plan:
    function: nodes/remove_node.py:doubts
    inputs: {queried: "{{ __remove_node_cluster }}"}
  register: __remove_node_doubts
  run_once: true

# A Node stays Ready for almost a minute after its machine was switched off.
- name: Check whether their kubelets renew their leases
  kubeops.cluster.stale_nodes:
    nodes: "{{ __remove_node_doubts.names }}"
    timeout: 30
  register: __remove_node_kubelets
  delegate_to: "{{ __remove_node_cluster.control_plane }}"
  run_once: true
  when: __remove_node_doubts.names | length > 0

- name: Decide the order, and refuse unsafe removals
  kubeops.cluster.role_plan:
    function: nodes/remove_node.py:plan
    inputs:
      queried: "{{ __remove_node_cluster }}"
      kubelets: "{{ __remove_node_kubelets }}"
    per_host: {resets: __reset_node}
  register: __remove_node
  run_once: true

- name: Skip hosts that are not involved
  ansible.builtin.meta: end_host
  when: inventory_hostname not in __remove_node.taking_part

- name: Refuse if a node cannot be drained
  kubeops.cluster.node_drain:
    batches: ["{{ __remove_node.drained }}"]
    state: drainable
    delete_empty_dir: "{{ remove_node_delete_empty_dir }}"
    evict_unmanaged: "{{ remove_node_evict_unmanaged }}"
    timeout: "{{ remove_node_drain_timeout }}"
    removing: "{{ __remove_node.turns | selectattr('registered') | map(attribute='node') | list }}"
    abandon_local_volumes: "{{ remove_node_abandon_local_volumes }}"
    wait_for: "{{ remove_node_wait_for }}"
    wait_timeout: "{{ remove_node_wait_timeout }}"
  run_once: true

- name: Find the nodes in haproxy's configuration
  kubeops.cluster.node_step: {function: "create/load_balancer.py:balancer"}
  register: __remove_node_haproxy
  check_mode: true
  changed_when: false
  diff: false
  when: inventory_hostname in __remove_node.balancers

- name: Find volumes that are attached to a failed node
  kubeops.cluster.node_registration:
    name: "{{ item.node }}"
  loop: "{{ __remove_node.turns }}"
  loop_control:
    label: "{{ item.host }}"
  check_mode: true
  changed_when: false
  run_once: true
