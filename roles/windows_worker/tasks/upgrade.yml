# SPDX-License-Identifier: GPL-3.0-or-later
# Upgrades a node that has been drained.
---
- name: Gather node facts
  kubeops.cluster.node_facts:

- name: Install the new version
  ansible.builtin.import_tasks: converge.yml

- name: Wait for flannel and kube-proxy
  kubeops.cluster.node_step: {function: "windows/windows_verify.py:network_after_upgrade"}
