# SPDX-License-Identifier: GPL-3.0-or-later
# Copies __etcd_backup_source, a snapshot on this host, and its manifest to __etcd_backup_controller_directory. A
# snapshot contains every Secret, so other users must never be able to read it.
---
- name: Create the directory on the controller
  ansible.builtin.file:
    path: "{{ __etcd_backup_controller_directory }}/.incoming"
    state: directory
    mode: "0700"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}

- name: Find incomplete copies of interrupted runs
  ansible.builtin.find:
    paths: "{{ __etcd_backup_controller_directory }}/.incoming"
    patterns: ['^etcd-{{ etcd_backup_cluster_name | regex_escape }}-\d{8}T.*$']
    use_regex: true
    age: "{{ __etcd_backup_abandoned }}"
  register: __etcd_backup_left
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}

- name: Remove incomplete copies
  ansible.builtin.file:
    path: "{{ item.path }}"
    state: absent
  loop: "{{ __etcd_backup_left.files }}"
  loop_control:
    label: "{{ item.path }}"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}

# With become, fetch reads the whole file into memory and passes it on as text, which -vvv prints. So the login user
# gets a temporary private copy, which is transferred as a file. ansible_become overrides the keyword.
#
# The checksum is compared on arrival. The final move ensures that a snapshot under its final name is complete and has
# its manifest.
- name: Fetch snapshot and manifest
  block:
    - name: Create a private directory for the login user
      ansible.builtin.tempfile:
        path: "{{ __etcd_backup_copies }}"
        prefix: kubeops-etcd-copy.
        state: directory
      register: __etcd_backup_copy
      # Temporary, like the copies.
      changed_when: false
      become: false
      vars:
        ansible_become: false

    - name: Copy snapshot and manifest into it
      ansible.builtin.copy:
        src: "{{ item }}"
        dest: "{{ __etcd_backup_copy.path }}/"
        remote_src: true
        owner: "{{ __etcd_backup_copy.uid }}"
        mode: "0600"
      loop: ["{{ __etcd_backup_source }}", "{{ __etcd_backup_source }}.json"]
      diff: false
      changed_when: false

    - name: Fetch the copies
      ansible.builtin.fetch:
        src: "{{ __etcd_backup_copy.path }}/{{ item | basename }}"
        dest: "{{ __etcd_backup_controller_directory }}/.incoming/"
        flat: true
      loop: ["{{ __etcd_backup_source }}", "{{ __etcd_backup_source }}.json"]
      become: false
      vars:
        ansible_become: false
      # In case become is forced with -e, or the transfer method prints the content.
      no_log: true
  # no_log also hides the error. It describes the transfer and contains no snapshot data, so show it.
  rescue:
    - name: Report the failed transfer
      ansible.builtin.fail:
        msg: >-
          {{ __etcd_backup_source }} could not be copied to {{ __etcd_backup_controller_directory }}. Seen:
          {{ ansible_failed_result.results | default([ansible_failed_result]) | map(attribute='msg', default='') | select
             | unique | join('; ') }}.
          Fix: check the free space in {{ __etcd_backup_copies }} on the node, and on the controller. The snapshot
          remains on the node.
  always:
    - name: Remove the private copies
      ansible.builtin.file:
        path: "{{ __etcd_backup_copy.path }}"
        state: absent
      changed_when: false
      when: __etcd_backup_copy.path is defined

# fetch applies the umask, so until now only the directory protected the files.
- name: Restrict the files to their owner
  ansible.builtin.file:
    path: "{{ __etcd_backup_controller_directory }}/.incoming/{{ item | basename }}"
    mode: "0600"
  loop: ["{{ __etcd_backup_source }}", "{{ __etcd_backup_source }}.json"]
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}

- name: Move the files into place
  ansible.builtin.command:
    argv:
      - mv
      - "{{ __etcd_backup_controller_directory }}/.incoming/{{ item | basename }}"
      - "{{ __etcd_backup_controller_directory }}/{{ item | basename }}"
  loop: ["{{ __etcd_backup_source }}.json", "{{ __etcd_backup_source }}"]
  changed_when: true
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
