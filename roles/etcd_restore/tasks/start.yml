# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Decide which hosts can start a member
  kubeops.cluster.role_plan: {role: etcd_restore_roles}
  register: __etcd_restore

- name: Start the etcd static pods
  kubeops.cluster.static_pods:
    state: started
    names: [etcd]
  when: __etcd_restore.stacked

# Each member waits for the others, so do not block on any.
- name: Start the etcd service
  ansible.builtin.systemd_service:
    name: etcd
    state: started
    no_block: true
  when: __etcd_restore.unit

- name: Wait until all members form one healthy, consistent cluster
  kubeops.cluster.node_step: {name: etcd_restore_cluster}
  register: __etcd_restore_cluster
  when: not ansible_check_mode

- name: Clear alarms
  kubeops.cluster.node_step: {name: etcd_restore_alarms}
  when: not ansible_check_mode and __etcd_restore.first

- name: Require healthy etcd on all hosts before starting API servers
  ansible.builtin.include_tasks: together.yml

- name: Start API servers, controller managers and schedulers
  kubeops.cluster.static_pods:
    state: started
    names: "{{ __etcd_restore_pods }}"
  when: "'control_plane' in group_names"

# Check each at its own address: through the endpoint in admin.conf, one ready server would answer for all.
- name: Wait until every API server can read and write
  kubeops.cluster.static_pods:
    state: verified
    names: []
    url: "{{ __etcd_restore.api }}"
    timeout: "{{ etcd_restore_timeout }}"
  when: "'control_plane' in group_names and not ansible_check_mode"
