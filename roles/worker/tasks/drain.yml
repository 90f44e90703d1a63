# SPDX-License-Identifier: GPL-3.0-or-later
# For kubelet settings that need a drained node. After a failure, the node stays cordoned until the next run.
---
- name: Drain the node for its kubelet settings
  kubeops.cluster.node_drain:
    batches: [["{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"]]
    reason: kubelet settings
    timeout: "{{ upgrade_cluster_drain_timeout | default(omit) }}"
    delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir | default(omit) }}"
    evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged | default(omit) }}"
    wait_for: "{{ upgrade_cluster_wait_for | default(omit) }}"
    wait_timeout: "{{ upgrade_cluster_wait_timeout | default(omit) }}"
  when: __worker_settings.needs_drain
  any_errors_fatal: true

- name: Apply the settings to the drained node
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
    __worker_options: "{{ lookup('kubeops.cluster.module_options', 'create/worker.py:settings', drained=true) }}"
  when: __worker_settings.needs_drain and not ansible_check_mode
  any_errors_fatal: true

- name: Uncordon the node after its kubelet settings
  kubeops.cluster.node_drain:
    batches: [["{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"]]
    reason: kubelet settings
    state: schedulable
    wait_timeout: "{{ upgrade_cluster_wait_timeout | default(omit) }}"
  any_errors_fatal: true
