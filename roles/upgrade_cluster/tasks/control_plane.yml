# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the etcd patch release that the next etcd requires, one member at a time
  ansible.builtin.include_tasks: etcd_patch.yml
  loop: "{{ plan_upgrade_result.order.control_planes }}"
  loop_control:
    loop_var: __upgrade_cluster_host
  when: upgrade_cluster_hop.etcd_patch is defined

- name: Upgrade API servers, one at a time
  ansible.builtin.include_tasks: one_control_plane.yml
  loop: "{{ plan_upgrade_result.order.control_planes }}"
  loop_control:
    loop_var: __upgrade_cluster_host
  when: upgrade_cluster_hop.to | length > 0

- name: Upgrade the kubelets of control planes
  ansible.builtin.include_tasks: batch.yml
  loop: "{{ plan_upgrade_result.order.kubelets | batch(1) | list }}"
  loop_control:
    loop_var: __upgrade_cluster_batch
