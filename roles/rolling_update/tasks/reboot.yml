# SPDX-License-Identifier: GPL-3.0-or-later
# On the drained Linux nodes of one batch.
---
- name: Check whether the node needs a reboot
  kubeops.cluster.patch_facts:
    packages: false
    reboot: "{{ __rolling_update_reboot_if_required | bool }}"
  register: __rolling_update_pending
  when: __rolling_update_reboot_if_required | bool or (__rolling_update_reboot | bool and __rolling_update_cilium)

- name: Refuse to boot a kernel on which Cilium exits
  kubeops.cluster.role_plan:
    function: upgrade/kernel.py:refuse_node
    inputs: {pending: "{{ __rolling_update_pending }}", seen: {pod_networks: "{{ __rolling_update_networks }}"}}
  when: __rolling_update_reboots and __rolling_update_cilium

- name: Hand over etcd leadership and the virtual address
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:prepare_shutdown
    inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
  register: __rolling_update_shutdown
  when: __rolling_update_reboots and upgrade_cluster_group == 'control_plane'

- name: Hand over the virtual address of a worker that is also a load balancer
  kubeops.cluster.virtual_address:
  when:
    - __rolling_update_reboots and upgrade_cluster_group != 'control_plane'
    - >-
      inventory_hostname in (groups['load_balancers'] | default([]) if __rolling_update_resumes
                             else __rolling_update_run.load_balancers)

- name: Reboot
  ansible.builtin.reboot:
    reboot_timeout: "{{ upgrade_cluster_reboot_timeout }}"
  register: __rolling_update_rebooted
  when: __rolling_update_reboots
