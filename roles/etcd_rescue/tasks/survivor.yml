# SPDX-License-Identifier: GPL-3.0-or-later
# After quorum loss: reads the data of every host, from its member or its disk, and copies the newest to the controller.
# Unreachable hosts leave the run here, and a later task lists them.
---
# Unreachable hosts leave the run here, and the next task lists them.
- name: Contact the hosts
  ansible.builtin.ping:
  any_errors_fatal: false

- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  register: __etcd_rescue_identity
  run_once: true

- name: Require the cluster's name and every host
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:refuse_request
    inputs:
      identity: "{{ __etcd_rescue_identity }}"
  run_once: true

- name: Read disks and members
  ansible.builtin.include_tasks: ask.yml

- name: Compare names and addresses with those of the members
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:refuse_settings
    inputs:
      found: "{{ __etcd_rescue_disk }}"

- name: Wait for the election of a leader
  ansible.builtin.wait_for:
    timeout: 10
  check_mode: false
  run_once: true
  when: not __etcd_rescue.quorum

- name: Read disks and members again
  ansible.builtin.include_tasks: ask.yml
  when: not __etcd_rescue.quorum

- name: Find static pods that an interrupted rescue stopped
  kubeops.cluster.static_pods:
    state: started
    names: "{{ __etcd_rescue_pods }}"
  register: __etcd_rescue_aside
  check_mode: true
  changed_when: false
  when: "'control_plane' in group_names"

- name: Find an etcd unit that an interrupted rescue stopped
  ansible.builtin.systemd_service:
    name: etcd
    state: started
  register: __etcd_rescue_unit
  check_mode: true
  changed_when: false
  # A reinstalled host has no unit.
  failed_when: false
  when: "'etcd' in group_names and __etcd_rescue_disk.data.has_data | default(false)"

- name: Refuse if there is a quorum, or may be one
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:refuse_quorum
    per_host:
      asked: __etcd_rescue_asked
      disks: __etcd_rescue_disk
      aside: __etcd_rescue_aside
      units: __etcd_rescue_unit
  register: __etcd_rescue_permission
  run_once: true

- name: Complete the interrupted rescue
  ansible.builtin.include_tasks: complete.yml
  when: __etcd_rescue.quorum

- name: Save the newest data
  ansible.builtin.include_tasks: save.yml
  when: not __etcd_rescue.quorum
