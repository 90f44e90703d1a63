# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Variables of the load balancers
  ansible.builtin.include_role: {name: kubeops.cluster.load_balancer, tasks_from: variables, public: true}
  run_once: true

- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  register: __remove_node_identity
  run_once: true

- name: Require the cluster's name, and a control plane that stays
  kubeops.cluster.role_plan:
    function: nodes/remove_node.py:request
    inputs: {identity: "{{ __remove_node_identity }}"}
  run_once: true

- name: Plan
  ansible.builtin.include_tasks: plan.yml

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: remove_node
    changes: "{{ __remove_node.changes }}"
    results: {load_balancer: __remove_node_haproxy}
  run_once: true

- name: Keep the newest backup
  ansible.builtin.include_role: {name: kubeops.cluster.reset_node, tasks_from: keep_backup}
  vars:
    __reset_node_wiped: "{{ __remove_node.turns | selectattr('cleaned') | map(attribute='host') | list }}"

- name: Cordon all nodes that will be removed
  kubeops.cluster.node_drain:
    batches: ["{{ __remove_node.drained }}"]
    reason: remove_node
    state: cordoned
  run_once: true
  when: __remove_node.drained | length > 0

- name: Remove one node after the other
  ansible.builtin.include_tasks: turn.yml
  loop: "{{ __remove_node.turns }}"
  loop_control:
    loop_var: __remove_node_turn
    label: "{{ __remove_node_turn.host }}"
  when: not ansible_check_mode

- name: Continue with the remaining hosts
  ansible.builtin.meta: end_host
  when: inventory_hostname in __remove_node.turns | map(attribute='host')

- name: Take the removed nodes out of haproxy's configuration
  kubeops.cluster.node_step: {function: "create/load_balancer.py:balancer"}
  when: inventory_hostname in __remove_node.balancers

- name: Finish on workers that were only needed as load balancers
  ansible.builtin.meta: end_host
  when: inventory_hostname in groups['workers'] | default([])

- name: Verify the remaining cluster
  ansible.builtin.include_role:
    name: kubeops.cluster.cluster_verify
  vars:
    cluster_verify_depth: quick
    # A version in the inventory may be that of the next upgrade.
    cluster_verify_version: ""
  when: not ansible_check_mode

- name: List the remaining manual steps
  kubeops.cluster.role_plan:
    function: nodes/remove_node.py:next_steps
    inputs: {decided: "{{ __remove_node }}"}
  register: __remove_node_left
  run_once: true
  when: not ansible_check_mode

- name: Result - print the hosts to delete from the inventory
  ansible.builtin.debug:
    msg: "{{ __remove_node_left.text }}"
  run_once: true
  when: not ansible_check_mode
