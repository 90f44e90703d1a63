# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the request
  kubeops.cluster.role_plan: {function: "objects/restore_objects.py:refuse_request"}
  run_once: true

- name: Get the snapshot
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_fetch
  vars:
    __etcd_fetch_snapshot: "{{ kubeops_snapshot | default('', true) }}"

- name: Get the cluster's backup key from a control plane node, for this run
  kubeops.cluster.node_step: {function: "etcd/etcd_backup_share.py:borrow"}
  run_once: true
  when: etcd_fetch_result.path.endswith(('.age', '.enc'))

- name: Verify and unpack the snapshot
  kubeops.cluster.role_plan:
    function: objects/source.py:opened
    inputs: {path: "{{ etcd_fetch_result.path }}"}
  register: __restore_objects_source
  run_once: true

- name: Check the control plane nodes
  kubeops.cluster.snapshot_objects:
    state: checked
    memory_mib: "{{ restore_objects_memory }}"
    size: "{{ __restore_objects_source.facts.size }}"
  register: __restore_objects_checked
  # One node is enough. The next task reports the errors if there is none.
  failed_when: false
  # The same applies to unreachable nodes.
  ignore_unreachable: true

- name: Choose a control plane node
  kubeops.cluster.role_plan:
    function: objects/source.py:chosen
    inputs: {source: "{{ __restore_objects_source }}"}
    per_host: {checked: __restore_objects_checked}
  register: __restore_objects
  run_once: true

- name: Work on that node
  when: inventory_hostname == __restore_objects.host
  block:
    - name: Read the snapshot
      ansible.builtin.include_tasks: read.yml

    - name: Compare, and restore or export
      ansible.builtin.include_tasks: restore.yml
  always:
    - name: Remove the temporary control plane and its data
      kubeops.cluster.control_plane_copy:
        state: absent
        path: "{{ __restore_objects.directory }}"
      changed_when: false
      check_mode: false
