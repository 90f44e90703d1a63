# SPDX-License-Identifier: GPL-3.0-or-later
# On all damaged nodes at once, because etcd may need several of them for its quorum.
---
- name: Files that kubeadm and the API server read
  ansible.builtin.import_tasks: files.yml
  when: inventory_hostname in __control_plane_revival.damaged

- name: Recreate missing files and objects of a working control plane
  kubeops.cluster.kubeadm_repair:
    cluster: "{{ __control_plane_options.cluster }}"
    node: "{{ __control_plane_options.node }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:documents') }}"
  when: inventory_hostname in __control_plane_revival.damaged
  register: __control_plane_repaired

- name: End the dry run of a node whose other settings can be compared only once it runs
  ansible.builtin.meta: end_host
  when:
    - ansible_check_mode
    - "'manifest' in __control_plane_repaired.plan | default([]) | map(attribute='action')"

- name: Observe the nodes again
  kubeops.cluster.node_facts:
  when: not ansible_check_mode

# They could not be read without an API server, or without the only admin.conf.
- name: Read settings that the inventory does not have
  ansible.builtin.include_role:
    name: kubeops.cluster.preflight
    tasks_from: live_settings
  when: not ansible_check_mode
