# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the available memory
  kubeops.cluster.control_plane_copy:
    state: started
    memory_mib: "{{ rehearse_upgrade_memory }}"
  check_mode: true

- name: Fetch the binaries and images of the new version, and keep only kubeadm and the images
  ansible.builtin.include_role:
    name: kubeops.cluster.upgrade_cluster
    tasks_from: "{{ __rehearse_upgrade_tasks }}"
  loop: "{{ __rehearse_upgrade.downloads }}"
  loop_control:
    loop_var: __rehearse_upgrade_tasks
  vars:
    plan_upgrade_result: {road: {hops: [{to: "{{ __rehearse_upgrade.version }}"}]}}

- name: Test the new version
  when: not ansible_check_mode
  block:
    - name: Write kubeadm patches to a separate directory
      kubeops.cluster.managed_files:
        files: "{{ __rehearse_upgrade_options.files }}"
      vars:
        __rehearse_upgrade_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/rehearsal.py:patches') }}"
      when: __rehearse_upgrade_options | length > 0
      changed_when: false

    - name: Copy this control plane
      kubeops.cluster.control_plane_copy:
        state: present
        version: "{{ __rehearse_upgrade.version }}"
        kubeadm: "{{ __rehearse_upgrade.kubeadm }}"
        patches: "{{ __rehearse_upgrade.patches }}"
      changed_when: false

    - name: Start the copy without a network
      kubeops.cluster.control_plane_copy:
        state: started
        memory_mib: "{{ rehearse_upgrade_memory }}"
      register: __rehearse_upgrade_found
  always:
    - name: Remove the copy
      kubeops.cluster.control_plane_copy: {state: absent}
      changed_when: false

    - name: Remove the patches
      ansible.builtin.file:
        path: "{{ __rehearse_upgrade.directory }}"
        state: absent
      changed_when: false
