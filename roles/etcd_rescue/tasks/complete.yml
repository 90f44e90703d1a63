# SPDX-License-Identifier: GPL-3.0-or-later
# etcd has a quorum, so the stopped components only need to be started.
---
- name: Remove what an interrupted restore must not bring back, before any API server starts
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_restore
    tasks_from: "{{ __etcd_rescue_part }}"
  loop: [bare, trust]
  loop_control:
    loop_var: __etcd_rescue_part
  vars:
    __etcd_restore_bare: "{{ __etcd_rescue_permission.lost }}"

- name: Start static pods that were stopped
  kubeops.cluster.static_pods:
    state: started
    names: "{{ __etcd_rescue_pods }}"
  when: "'control_plane' in group_names"

- name: Start members, then the API servers
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_restore
    tasks_from: start.yml
  vars:
    __etcd_restore_bare: "{{ __etcd_rescue_permission.lost }}"
