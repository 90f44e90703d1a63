# SPDX-License-Identifier: GPL-3.0-or-later
# One step of the plan. In patch_nodes and migrate_cluster there is no new version, and upgrade_cluster_hop.to is empty.
---
- name: Start only if all nodes are healthy
  ansible.builtin.import_tasks: check_health.yml

- name: Act on the first check
  ansible.builtin.import_tasks: after_check.yml
  vars:
    __rolling_update_hop_begun: false

- name: Plan again
  ansible.builtin.include_tasks: plan.yml
  when: __rolling_update_index > 0

- name: Find nodes that this run skips
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:hop
    inputs: {index: "{{ __rolling_update_index }}"}
  run_once: true
  register: __rolling_update_ahead

- name: Announce the order of the nodes
  ansible.builtin.debug:
    msg: "{{ __rolling_update_ahead.announcement }}"
  run_once: true

- name: Refuse to skip nodes that the step needs
  ansible.builtin.fail:
    msg: "{{ __rolling_update_ahead.refusal }}"
  run_once: true
  when: __rolling_update_ahead.refusal | length > 0

- name: Refuse if a node cannot be drained
  kubeops.cluster.node_drain:
    state: drainable
    batches: "{{ __rolling_update_options.batches }}"
    delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir }}"
    evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged }}"
    timeout: "{{ upgrade_cluster_drain_timeout }}"
    wait_for: "{{ upgrade_cluster_wait_for }}"
    wait_timeout: "{{ upgrade_cluster_wait_timeout }}"
  vars:
    __rolling_update_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:drainable') }}"
  run_once: true
  when: __rolling_update_options | length > 0

- name: Run the hook before_hop
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_hop }}"
  when: upgrade_cluster_hooks.before_hop is defined

# This changes nothing that runs. The check that follows stops for a host that has failed, unless it is a dead worker.
- name: Download to all nodes
  any_errors_fatal: false
  block:
    - name: Prepare all nodes
      ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: prepare}
      when: "'prepare' in __rolling_update_stages"

    - name: Download packages of the container runtime
      ansible.builtin.include_role:
        name: kubeops.cluster.container_runtime
      vars:
        container_runtime_allow_version_change: true
        container_runtime_step: download
        container_runtime_kubernetes_version: "{{ __rolling_update_version }}"
      when: __rolling_update_runtime | bool and not __rolling_update_windows

- name: Continue only if all nodes are healthy
  ansible.builtin.import_tasks: check_health.yml

- name: Act on the check
  ansible.builtin.import_tasks: after_check.yml

- name: Prepare the cluster
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: prepare_cluster}
  when: "'prepare_cluster' in __rolling_update_stages"

- name: Take a snapshot of etcd
  ansible.builtin.include_tasks: snapshot_etcd.yml
  when:
    - upgrade_cluster_snapshot | bool
    - upgrade_cluster_hop.control_planes | length > 0 or __rolling_update_begins

- name: Make the changes that precede the first node
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: begin}
  when:
    - "'begin' in __rolling_update_stages"
    - __rolling_update_begins

- name: Control planes, one after the other
  vars:
    upgrade_cluster_group: control_plane
  block:
    - name: Run the hook before_group
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_group }}"
      when: upgrade_cluster_hooks.before_group is defined

    # Downloads, the snapshot and hooks load the disks that etcd uses, so the budget may be spent already.
    - name: Stop if too many requests failed
      ansible.builtin.import_tasks: check_error_budget.yml

    - name: Replace static pods, one control plane at a time
      ansible.builtin.include_tasks: turns.yml
      loop: "{{ __rolling_update_static_pods }}"
      loop_control:
        loop_var: __rolling_update_work
      vars:
        __rolling_update_batches: "{{ plan_upgrade_result.order.control_planes | batch(1) | list }}"

    - name: Drain and change one control plane at a time
      ansible.builtin.include_tasks: turns.yml
      vars:
        __rolling_update_batches: "{{ plan_upgrade_result.order.kubelets | batch(1) | list }}"

    - name: Run the hook after_group
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_group }}"
      when: upgrade_cluster_hooks.after_group is defined

- name: Workers, group by group
  ansible.builtin.include_tasks: group.yml
  loop: "{{ plan_upgrade_result.order.groups }}"
  loop_control:
    loop_var: __rolling_update_group
    label: "{{ __rolling_update_group.name }}"
  vars:
    upgrade_cluster_group: "{{ __rolling_update_group.name }}"

- name: Check whether all nodes were changed
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:hop_end
    inputs: {run: "{{ __rolling_update_run }}"}
  run_once: true
  register: __rolling_update_done

- name: Make the changes that follow the last node
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: finish}
  when: "'finish' in __rolling_update_stages"

# A node that is down would stall this rollout. The run that catches the node up does it.
- name: Update the image of the DNS cache
  kubeops.cluster.node_step: {function: "create/dns.py:only_cache"}
  run_once: true
  when: __rolling_update_done.all and not (__rolling_update_run.down or __rolling_update_readiness.dead)

- name: Rebalance the CoreDNS replicas
  kubeops.cluster.node_step: {function: "create/cluster.py:dns_after_drains"}
  run_once: true
  when: __rolling_update_done.all

- name: Verify the cluster
  ansible.builtin.include_role:
    name: kubeops.cluster.cluster_verify
  vars:
    cluster_verify_version: "{{ '' if ansible_check_mode else __rolling_update_done.version }}"
    # kube-proxy, CoreDNS and the kubelets have changed, so earlier pod tests do not count.
    cluster_verify_depth: "{{ upgrade_cluster_verify_depth }}"
  when: __rolling_update_verifies

- name: Remove downloads
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: clean_up}
  when:
    - "'clean_up' in __rolling_update_stages"
    - __rolling_update_done.all

- name: Run the hook after_hop
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_hop }}"
  when: upgrade_cluster_hooks.after_hop is defined
