# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the node
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Check whether the only observed API server is down
  kubeops.cluster.role_plan:
    role: control_plane_revival
  register: __control_plane_revival

- name: Repair the API server if a setting is the cause
  ansible.builtin.include_tasks: revive.yml
  when: __control_plane_revival.due

- name: Refuse to create a second cluster, or to change one without a healthy control plane
  kubeops.cluster.role_plan:
    role: control_plane
  register: __control_plane

- name: Recreate missing files and objects of a working control plane
  kubeops.cluster.node_step:
    name: kubeadm_repair
  when:
    - ansible_facts.kubeops_node.kubernetes.state == 'complete'
    - ansible_facts.kubeops_node.kubernetes.evidence | length > 0
  register: __control_plane_repaired

# Without its admin.conf, the only control plane could not be asked for them.
- name: Read settings that the inventory does not have
  ansible.builtin.include_role:
    name: kubeops.cluster.preflight
    tasks_from: live_settings
  when: __control_plane_repaired is changed and not ansible_check_mode

- name: Files that kubeadm and the API server read
  ansible.builtin.import_tasks: files.yml

- name: Client certificate for etcd
  ansible.builtin.import_tasks: etcd_client.yml

- name: Images
  ansible.builtin.include_tasks: images.yml
  when:
    - control_plane_package_source == 'repository'
    - ansible_facts.kubeops_node.kubernetes.state == 'absent'

- name: Record the hardening profile
  kubeops.cluster.node_step:
    name: control_plane_profile

- name: Initialise the cluster
  kubeops.cluster.node_step:
    name: kubeadm_init
  when: inventory_hostname == __control_plane.init_host
  any_errors_fatal: true

- name: Start the DNS cache before kubelets use it
  kubeops.cluster.node_step:
    name: dns_cache
  run_once: true

# Before anyone joins: kubeadm configures the newcomer as the cluster is configured then.
- name: Apply changed settings, one control plane at a time
  ansible.builtin.include_tasks: turn.yml
  loop: "{{ ansible_play_hosts }}"
  loop_control:
    loop_var: __control_plane_turn

- name: Join as a control plane
  kubeops.cluster.node_step:
    name: control_plane_join
  when:
    - inventory_hostname != __control_plane.init_host
    - ansible_facts.kubeops_node.kubernetes.state != 'complete'
  throttle: "{{ 0 if __control_plane.overlapping | default([]) else 1 }}"

- name: Update etcd members that could bootstrap a new cluster, one at a time
  ansible.builtin.include_tasks: settle_etcd.yml
  loop: "{{ __control_plane.unsettled }}"
  loop_control:
    loop_var: __control_plane_turn

- name: Harden the files of the node
  kubeops.cluster.node_step:
    name: control_plane_hardening

- name: Labels and taints
  kubeops.cluster.node_step:
    name: metadata
  run_once: true

- name: Save the admin kubeconfig
  ansible.builtin.import_tasks: kubeconfig.yml
