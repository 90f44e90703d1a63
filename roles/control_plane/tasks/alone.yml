# SPDX-License-Identifier: GPL-3.0-or-later
# For the control plane that was the only one until others joined. Everything else on it stays as it is.
---
- name: Check whether its etcd could bootstrap a new cluster
  kubeops.cluster.role_plan:
    function: create/control_plane.py:plan
  register: __control_plane

- name: Update the initial flags of etcd
  ansible.builtin.include_tasks: settle_etcd.yml
  loop: "{{ __control_plane.unsettled }}"
  loop_control:
    loop_var: __control_plane_turn
