# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restore on the spare host
  delegate_to: "{{ __drill_restore.host }}"
  block:
    - name: Copy the cluster's binaries
      ansible.builtin.include_tasks: programs.yml

    - name: Create a control plane from the binaries
      kubeops.cluster.control_plane_copy:
        state: present
        archive: "{{ __drill_restore.archive }}"

    # systemd removes that directory even if the run is interrupted.
    - name: Copy the snapshot and its keys
      ansible.builtin.copy:
        src: "{{ item.src }}"
        dest: "{{ item.dest }}"
        mode: "0600"
      loop: "{{ __drill_restore.files }}"
      loop_control:
        label: "{{ item.dest }}"
      diff: false

    - name: Restore the snapshot, start etcd and the API server, and read all objects
      kubeops.cluster.control_plane_copy:
        state: started
        snapshot: "{{ __drill_restore.snapshot }}"
        decryption_file: "{{ __drill_restore.decryption_file }}"
        encryption_file: "{{ __drill_restore.encryption_file }}"
        memory_mib: "{{ drill_restore_memory }}"
      register: __drill_restore_done

    - name: Result - compare with the targets
      kubeops.cluster.role_plan:
        function: health/drill_restore.py:result
        inputs:
          stored: "{{ __drill_restore_found }}"
          plan: "{{ __drill_restore }}"
          done: "{{ __drill_restore_done }}"
      register: drill_restore_result
  always:
    - name: Remove decrypted files from the controller
      kubeops.cluster.role_plan: {function: "objects/source.py:discard"}

    - name: Remove the control plane and the data
      kubeops.cluster.control_plane_copy: {state: absent}

    - name: Remove the binaries
      ansible.builtin.file:
        path: "{{ __drill_restore.archive }}"
        state: absent
      loop: "{{ [__drill_restore.host, __drill_restore.source] }}"
      delegate_to: "{{ item }}"
