# SPDX-License-Identifier: GPL-3.0-or-later
# Through the controller, as the hosts need not reach each other.
---
- name: Pack them on a control plane
  kubeops.cluster.control_plane_copy:
    state: packed
    archive: "{{ __drill_restore.archive }}"
  delegate_to: "{{ __drill_restore.source }}"

- name: Carry them over
  block:
    - name: Create a directory on the controller
      ansible.builtin.tempfile:
        state: directory
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      register: __drill_restore_room

    # With become, fetch reads the whole file into memory. ansible_become outranks the keyword.
    - name: Fetch the programs
      ansible.builtin.fetch:
        src: "{{ __drill_restore.archive }}"
        dest: "{{ __drill_restore_room.path }}/"
        flat: true
      delegate_to: "{{ __drill_restore.source }}"
      become: false
      vars:
        ansible_become: false

    - name: Create their directory on the spare host
      ansible.builtin.file:
        path: "{{ __drill_restore.archive | dirname }}"
        state: directory
        mode: "0755"

    - name: Copy them to the spare host
      ansible.builtin.copy:
        src: "{{ __drill_restore_room.path }}/{{ __drill_restore.archive | basename }}"
        dest: "{{ __drill_restore.archive }}"
        mode: "0600"
  always:
    - name: Remove them from the controller
      ansible.builtin.file:
        path: "{{ __drill_restore_room.path }}"
        state: absent
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      when: __drill_restore_room.path is defined
