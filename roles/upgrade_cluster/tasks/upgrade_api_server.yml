# SPDX-License-Identifier: GPL-3.0-or-later
# On one control plane node: its API server, and its other static pods.
---
- name: Install the target kubeadm
  ansible.builtin.import_tasks: install_kubeadm.yml

- name: Check what kubeadm has to upgrade
  kubeops.cluster.kubeadm_upgrade:
    version: "{{ __upgrade_cluster_options.version }}"
    patches: "{{ __upgrade_cluster_options.patches }}"
    etcd_upgrade: "{{ __upgrade_cluster_options.etcd_upgrade }}"
    ignore_preflight: "{{ __upgrade_cluster_options.ignore_preflight }}"
    certificate_renewal: "{{ __upgrade_cluster_options.certificate_renewal }}"
    manifests_timeout: "{{ __upgrade_cluster_options.manifests_timeout }}"
  vars:
    __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:kubeadm') }}"
  check_mode: true
  changed_when: false
  register: __upgrade_cluster_due

- name: Run the hook before_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_node }}"
  when:
    - upgrade_cluster_hooks.before_node is defined
    - __upgrade_cluster_due.plan | length > 0

# The same module with the same options, in maintenance.
- name: Upgrade the control plane
  kubeops.cluster.node_step:
    function: upgrade/upgrade_steps.py:kubeadm
    inputs: {load_balancers: "{{ __rolling_update_run.load_balancers }}"}
  when: __upgrade_cluster_due.plan | length > 0

- name: Run the hook after_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
  when:
    - upgrade_cluster_hooks.after_node is defined
    - __upgrade_cluster_due.plan | length > 0
