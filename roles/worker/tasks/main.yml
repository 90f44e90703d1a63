# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe the node
  kubeops.cluster.node_facts:
  when: not ansible_facts | kubeops.cluster.observed_node

- name: Write patches for the kubelet's configuration
  kubeops.cluster.managed_files:
    files: "{{ __worker_options.files }}"
  vars:
    __worker_options: "{{ lookup('kubeops.cluster.module_options', 'create/worker.py:files') }}"
  when: __worker_options | length > 0

- name: Join as a worker
  kubeops.cluster.kubeadm_join:
    role: worker
    node: "{{ __worker_options.node }}"
    extra: "{{ kubeops_kubeadm_extra | default({}, true) }}"
    on_partial: "{{ kubeops_on_partial | default('fail', true) }}"
    confirm: "{{ kubeops_confirm | default('', true) }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes', true) }}"
  vars:
    __worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/worker.py:join',
                verified_later=__cluster_verify_follows | default(false)) }}
  when: ansible_facts.kubeops_node.kubernetes.state != 'complete'

- name: Apply changed settings of the kubelet
  kubeops.cluster.kubeadm_reconfigure:
    role: "{{ __worker_options.role }}"
    node: "{{ __worker_options.node }}"
    extra: "{{ __worker_options.extra }}"
    keep_kubelet_flags: "{{ __worker_options.keep_kubelet_flags }}"
    accept_losses: "{{ __worker_options.accept_losses }}"
    shared_kubelet: "{{ __worker_options.shared_kubelet }}"
    kubelet_config_pending: "{{ __worker_options.kubelet_config_pending }}"
    patch_files: "{{ __worker_options.patch_files }}"
    drain: "{{ __worker_options.drain }}"
  vars:
    __worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/worker.py:settings',
                per_host={'reconfigured': '__control_plane_settings'}) }}
  when: ansible_facts.kubeops_node.kubernetes.state == 'complete'
  register: __worker_settings

# Includes with different loop items run one after the other.
- name: Apply settings that need a drain, one worker at a time
  ansible.builtin.include_tasks: drain.yml
  loop: ["{{ inventory_hostname }}"]
  loop_control:
    loop_var: __worker_turn
  when: __worker_settings.needs_uncordon | default(false)

- name: Harden the files of the node
  kubeops.cluster.node_hardening:
    profile: "{{ __worker_options.profile }}"
    network: "{{ __worker_options.network }}"
  vars:
    __worker_options: "{{ lookup('kubeops.cluster.module_options', 'create/hardening.py:node') }}"

- name: Labels and taints
  kubeops.cluster.node_step:
    function: create/cluster.py:metadata
    inputs:
      verified_later: "{{ __cluster_verify_follows | default(false) }}"
  run_once: true

# create_cluster approves them for all nodes at once.
- name: Approve the kubelet's serving certificate
  ansible.builtin.include_role: {name: kubeops.cluster.kubelet_serving}
  when: not __cluster_verify_follows | default(false)
