# SPDX-License-Identifier: GPL-3.0-or-later
# One step of the upgrade path. In patch_nodes there is no new version, and upgrade_cluster_hop.to is empty.
---
- name: Start only if all nodes are healthy
  ansible.builtin.include_tasks: check_health.yml
  vars:
    __upgrade_cluster_hop_begun: false

- name: Plan again
  ansible.builtin.include_tasks: plan.yml
  when: __upgrade_cluster_index > 0

- name: Find nodes that this run skips
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:hop
    inputs: {index: "{{ __upgrade_cluster_index }}"}
  run_once: true
  register: __upgrade_cluster_ahead

- name: Announce this minor version
  ansible.builtin.debug:
    msg: "{{ __upgrade_cluster_ahead.announcement }}"
  run_once: true

- name: Refuse to skip nodes that must be upgraded
  ansible.builtin.fail:
    msg: "{{ __upgrade_cluster_ahead.refusal }}"
  run_once: true
  when: __upgrade_cluster_ahead.refusal | length > 0

- name: Refuse if a node cannot be drained
  kubeops.cluster.node_drain:
    state: drainable
    batches: "{{ __upgrade_cluster_options.batches }}"
    delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir }}"
    evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged }}"
    wait_for: "{{ upgrade_cluster_wait_for }}"
    wait_timeout: "{{ upgrade_cluster_wait_timeout }}"
  vars:
    __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:drainable') }}"
  run_once: true
  when: __upgrade_cluster_options | length > 0

- name: Run the hook before_hop
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_hop }}"
  when: upgrade_cluster_hooks.before_hop is defined

- name: Download the new version to every node
  ansible.builtin.include_tasks: prepare_node.yml
  when: upgrade_cluster_hop.to | length > 0 and not __upgrade_cluster_windows

- name: Download binaries to Windows workers
  ansible.builtin.include_role:
    name: kubeops.cluster.windows_worker
    tasks_from: prefetch
  vars:
    windows_worker_version: "{{ upgrade_cluster_hop.to }}"
    windows_worker_step: download
  when: upgrade_cluster_hop.to | length > 0 and __upgrade_cluster_windows and not ansible_check_mode

- name: Download packages of the container runtime
  ansible.builtin.include_role:
    name: kubeops.cluster.container_runtime
  vars:
    container_runtime_allow_version_change: true
    container_runtime_step: download
    container_runtime_kubernetes_version: "{{ __upgrade_cluster_version }}"
  when: __upgrade_cluster_runtime | bool and not __upgrade_cluster_windows

- name: Continue only if all nodes are healthy
  ansible.builtin.include_tasks: check_health.yml

- name: Take a snapshot of etcd
  ansible.builtin.include_tasks: snapshot_etcd.yml
  when:
    - upgrade_cluster_snapshot | bool
    - upgrade_cluster_hop.control_planes | length > 0 or __upgrade_cluster_begins_migration

- name: Begin the migration
  ansible.builtin.include_role: {name: kubeops.cluster.migrate_cluster, tasks_from: begin}
  when: __upgrade_cluster_begins_migration

- name: Control planes, one after the other
  vars:
    upgrade_cluster_group: control_plane
  block:
    - name: Run the hook before_group
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_group }}"
      when: upgrade_cluster_hooks.before_group is defined

    # Downloads, the snapshot and hooks load the disks that etcd uses, so the budget may be spent already.
    - name: Stop if too many requests failed
      ansible.builtin.include_tasks: check_error_budget.yml

    - name: Install the etcd patch release that the next etcd requires, one member at a time
      ansible.builtin.include_tasks: patch_etcd.yml
      loop: "{{ plan_upgrade_result.order.control_planes }}"
      loop_control:
        loop_var: __upgrade_cluster_host
      when: upgrade_cluster_hop.etcd_patch is defined

    - name: Upgrade API servers, one at a time
      ansible.builtin.include_tasks: upgrade_api_server.yml
      loop: "{{ plan_upgrade_result.order.control_planes }}"
      loop_control:
        loop_var: __upgrade_cluster_host
      when: upgrade_cluster_hop.to | length > 0

    - name: Upgrade the kubelets of control planes
      ansible.builtin.include_tasks: upgrade_batch.yml
      loop: "{{ plan_upgrade_result.order.kubelets | batch(1) | list }}"
      loop_control:
        loop_var: __upgrade_cluster_batch

    - name: Run the hook after_group
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_group }}"
      when: upgrade_cluster_hooks.after_group is defined

# A worker that fails does not end the run. check_health.yml counts such workers before the next batch.
- name: Workers, group by group
  any_errors_fatal: false
  block:
    - name: Upgrade workers, batch by batch
      ansible.builtin.include_tasks: upgrade_batch.yml
      loop: "{{ plan_upgrade_result.order.groups | subelements('batches') }}"
      loop_control:
        loop_var: __upgrade_cluster_workers
        label: "{{ __upgrade_cluster_workers[0].name }}: {{ __upgrade_cluster_workers[1] | join(', ') }}"
      vars:
        upgrade_cluster_group: "{{ __upgrade_cluster_workers[0].name }}"
        __upgrade_cluster_batch: "{{ __upgrade_cluster_workers[1] }}"
        __upgrade_cluster_begins_group: "{{ __upgrade_cluster_batch == __upgrade_cluster_workers[0].batches | first }}"
        __upgrade_cluster_ends_group: "{{ __upgrade_cluster_batch == __upgrade_cluster_workers[0].batches | last }}"

- name: Check whether all nodes were upgraded
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:hop_end
    inputs: {run: "{{ __upgrade_cluster_run }}"}
  run_once: true
  register: __upgrade_cluster_done

- name: Finish the migration
  ansible.builtin.include_role: {name: kubeops.cluster.migrate_cluster, tasks_from: finish}
  when: __upgrade_cluster_migrates

- name: Update the image of the DNS cache
  kubeops.cluster.node_step: {function: "create/dns.py:only_cache"}
  run_once: true
  when: __upgrade_cluster_done.all

- name: Rebalance the CoreDNS replicas
  kubeops.cluster.node_step: {function: "create/cluster.py:dns_after_drains"}
  run_once: true
  when: __upgrade_cluster_done.all

- name: Verify the cluster
  ansible.builtin.include_role:
    name: kubeops.cluster.cluster_verify
  vars:
    cluster_verify_version: "{{ __upgrade_cluster_done.version }}"
    # kube-proxy, CoreDNS and the kubelets have changed, so earlier pod tests do not count.
    cluster_verify_depth: "{{ upgrade_cluster_verify_depth }}"
  # Until a migration has finished, the cluster does not match the inventory. Each changed node has been tested.
  when: __migrate_cluster_outcome.finishes | default(true)

# Workers that wait for the last step do not need this step's binaries either.
- name: Remove downloaded binaries
  ansible.builtin.include_tasks: remove_downloads.yml
  when: __upgrade_cluster_done.all and not __upgrade_cluster_windows

- name: Remove downloaded binaries from Windows workers
  ansible.builtin.include_role:
    name: kubeops.cluster.windows_worker
    tasks_from: clear
  vars:
    windows_worker_version: "{{ upgrade_cluster_hop.to }}"
  when: __upgrade_cluster_done.all and __upgrade_cluster_windows and upgrade_cluster_hop.to | length > 0

- name: Run the hook after_hop
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_hop }}"
  when: upgrade_cluster_hooks.after_hop is defined
