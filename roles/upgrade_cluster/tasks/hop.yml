# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Start only if all nodes are healthy
  ansible.builtin.include_tasks: stop.yml
  vars:
    __upgrade_cluster_hop_begun: false

- name: Plan again
  ansible.builtin.include_tasks: plan.yml
  when: __upgrade_cluster_index > 0

- name: Find nodes that this run skips
  kubeops.cluster.role_plan: {role: upgrade_cluster_hop}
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
  kubeops.cluster.node_step: {name: upgrade_drains}
  run_once: true

- name: Run the hook before_hop
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_hop }}"
  when: upgrade_cluster_hooks.before_hop is defined

- name: Download the new version to every node
  ansible.builtin.include_tasks: "{{ 'prefetch_windows' if __upgrade_cluster_windows else 'prefetch' }}.yml"
  when: upgrade_cluster_hop.to | length > 0

- name: Download packages of the container runtime
  ansible.builtin.include_role:
    name: kubeops.cluster.container_runtime
  vars:
    container_runtime_allow_version_change: true
    container_runtime_step: download
    container_runtime_kubernetes_version: "{{ __upgrade_cluster_version }}"
  when: upgrade_cluster_runtime | bool and not __upgrade_cluster_windows

- name: Continue only if all nodes are healthy
  ansible.builtin.include_tasks: stop.yml

- name: Take a snapshot of etcd
  ansible.builtin.include_tasks: snapshot.yml
  when: upgrade_cluster_snapshot | bool and upgrade_cluster_hop.control_planes | length > 0

- name: Control planes, one after the other
  ansible.builtin.include_tasks: group.yml
  vars:
    upgrade_cluster_group: control_plane

- name: Workers, group by group
  ansible.builtin.include_tasks: group.yml
  loop: "{{ plan_upgrade_result.order.groups }}"
  loop_control:
    loop_var: __upgrade_cluster_workers
    label: "{{ __upgrade_cluster_workers.name }}"
  vars:
    upgrade_cluster_group: "{{ __upgrade_cluster_workers.name }}"

- name: Check whether all nodes were upgraded
  kubeops.cluster.role_plan: {role: upgrade_cluster_hop_end}
  run_once: true
  register: __upgrade_cluster_done

- name: Update the image of the DNS cache
  kubeops.cluster.node_step: {name: upgrade_dns_cache}
  run_once: true
  when: __upgrade_cluster_done.all

- name: Rebalance the CoreDNS replicas
  kubeops.cluster.node_step: {name: upgrade_dns}
  run_once: true
  when: __upgrade_cluster_done.all

- name: Verify the cluster
  ansible.builtin.include_role:
    name: kubeops.cluster.cluster_verify
  vars:
    cluster_verify_version: "{{ __upgrade_cluster_done.version }}"
    # kube-proxy, CoreDNS and the kubelets have changed, so earlier pod tests do not count.
    cluster_verify_depth: "{{ upgrade_cluster_verify_depth }}"

# Workers that wait for the last step do not need this step's binaries either.
- name: Remove downloaded binaries
  ansible.builtin.include_tasks: "{{ 'clear_windows' if __upgrade_cluster_windows else 'clear_releases' }}.yml"
  when: __upgrade_cluster_done.all

- name: Run the hook after_hop
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_hop }}"
  when: upgrade_cluster_hooks.after_hop is defined
