# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the node
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Find control plane nodes that are incomplete or down
  kubeops.cluster.role_plan:
    function: create/control_plane.py:revival
  register: __control_plane_revival

- name: Recreate what they are missing
  ansible.builtin.include_tasks: repair.yml
  when: __control_plane_revival.damaged | length > 0

- name: Repair the API server if a setting is the cause
  ansible.builtin.include_tasks: revive.yml
  when:
    - __control_plane_revival.due
    - not ansible_facts.kubeops_node.kubernetes.api_ready

- name: Refuse to create a second cluster, or to change one without a healthy control plane
  kubeops.cluster.role_plan:
    function: create/control_plane.py:plan
  register: __control_plane

- name: Files that kubeadm and the API server read
  ansible.builtin.import_tasks: files.yml

- name: Client certificate for etcd
  ansible.builtin.import_tasks: etcd_client.yml

- name: Images
  ansible.builtin.include_tasks: images.yml
  when:
    - kubeops_package_source | default('repository', true) == 'repository'
    - ansible_facts.kubeops_node.kubernetes.state == 'absent'

- name: Record the hardening profile
  kubeops.cluster.node_hardening:
    profile: "{{ __control_plane_options.profile }}"
    network: "{{ __control_plane_options.network }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/hardening.py:before_settings') }}"
  when: __control_plane_options | length > 0

- name: Initialise the cluster
  kubeops.cluster.kubeadm_init:
    cluster: "{{ __control_plane_options.cluster }}"
    node: "{{ __control_plane_options.node }}"
    settle_etcd: "{{ inventory_hostname in __control_plane.unsettled }}"
    on_partial: "{{ kubeops_on_partial | default('fail', true) }}"
    confirm: "{{ kubeops_confirm | default('', true) }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:documents') }}"
  when: inventory_hostname == __control_plane.init_host
  register: __control_plane_init
  any_errors_fatal: true

- name: Start the DNS cache before kubelets use it
  kubeops.cluster.node_step:
    function: create/dns.py:before_kubelets
  run_once: true

# Before anyone joins: kubeadm configures the newcomer as the cluster is configured then.
- name: Apply changed settings, one control plane at a time
  ansible.builtin.include_tasks: turn.yml
  loop: "{{ ansible_play_hosts }}"
  loop_control:
    loop_var: __control_plane_turn

- name: Join as a control plane
  kubeops.cluster.kubeadm_join:
    role: control_plane
    node: "{{ __control_plane_options.node }}"
    encryption_file: "{{ __control_plane_options.encryption_file }}"
    after: "{{ __control_plane_options.after }}"
    extra: "{{ kubeops_kubeadm_extra | default({}, true) }}"
    on_partial: "{{ kubeops_on_partial | default('fail', true) }}"
    confirm: "{{ kubeops_confirm | default('', true) }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  vars:
    __control_plane_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:join',
                overlapping=__control_plane.overlapping,
                verified_later=__cluster_verify_follows | default(false)) }}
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
  kubeops.cluster.node_hardening:
    profile: "{{ __control_plane_options.profile }}"
    network: "{{ __control_plane_options.network }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/hardening.py:after_settings') }}"
  when: __control_plane_options | length > 0

- name: Labels and taints
  kubeops.cluster.node_step:
    function: create/cluster.py:metadata
    inputs:
      verified_later: "{{ __cluster_verify_follows | default(false) }}"
  run_once: true

- name: Save the admin kubeconfig
  ansible.builtin.import_tasks: kubeconfig.yml

# create_cluster approves them for all nodes at once.
- name: Approve the kubelet's serving certificate
  ansible.builtin.include_role: {name: kubeops.cluster.kubelet_serving}
  when: not __cluster_verify_follows | default(false)
