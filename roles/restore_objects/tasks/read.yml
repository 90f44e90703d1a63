# SPDX-License-Identifier: GPL-3.0-or-later
# These tasks write only temporary files, and a dry run needs them too.
---
- name: Copy the control plane's binaries and settings
  kubeops.cluster.control_plane_copy:
    state: present
    path: "{{ __restore_objects.directory }}"
    data: false
  register: __restore_objects_copied
  # The module of an interrupted run may still be working. Each attempt waits five seconds for it.
  until: __restore_objects_copied.rule | default('') != 'copy_in_use'
  retries: 30
  delay: 1
  changed_when: false
  check_mode: false

- name: Upload the snapshot
  ansible.builtin.copy:
    src: "{{ item.src }}"
    dest: "{{ item.dest }}"
    mode: "0600"
  loop: "{{ __restore_objects.uploads }}"
  loop_control:
    label: "{{ item.dest }}"
  changed_when: false
  check_mode: false
  diff: false

- name: Remove decrypted files from the controller
  kubeops.cluster.role_plan: {function: "objects/source.py:discard"}

- name: Start an API server on the snapshot, and read the selected objects
  kubeops.cluster.snapshot_objects:
    state: read
    snapshot: "{{ __restore_objects.snapshot }}"
    encryption_file: "{{ __restore_objects.encryption_file }}"
    memory_mib: "{{ restore_objects_memory }}"
    namespaces: "{{ restore_objects_namespaces }}"
    kinds: "{{ restore_objects_kinds }}"
    names: "{{ restore_objects_names }}"
    labels: "{{ restore_objects_labels }}"

- name: Evaluate the query
  kubeops.cluster.node_step:
    function: objects/restore_objects.py:matched
    options: {snapshot: "{{ __restore_objects.snapshot }}"}
  register: __restore_objects_queried
  when: restore_objects_query is truthy
