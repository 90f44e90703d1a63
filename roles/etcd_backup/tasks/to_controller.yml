# SPDX-License-Identifier: GPL-3.0-or-later
# Brings __etcd_backup_brought, a snapshot of this host, and its manifest into etcd_backup_controller_directory. A
# snapshot holds every Secret, so that nobody else may read it, from its first byte on.
---
- name: Create the directory on the controller
  ansible.builtin.file:
    path: "{{ etcd_backup_controller_directory }}/.incoming"
    state: directory
    mode: "0700"
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}

- name: Find incomplete copies of interrupted runs
  ansible.builtin.find:
    paths: "{{ etcd_backup_controller_directory }}/.incoming"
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

# With become, fetch reads a whole file into memory and hands it on as text, which -vvv prints. So the login user gets a
# private copy for that long, and the file travels as a file. ansible_become outranks the keyword.
#
# The checksum is compared on arrival. Under its final name a snapshot is whole, and its manifest there: that is what
# the move is for.
- name: Fetch snapshot and manifest
  block:
    - name: Create a private directory for the login user
      ansible.builtin.tempfile:
        path: "{{ __etcd_backup_copies }}"
        prefix: kubeops-etcd-copy.
        state: directory
      register: __etcd_backup_copy
      # A means to an end, like the copies: nothing is left of it.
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
      loop: ["{{ __etcd_backup_brought }}", "{{ __etcd_backup_brought }}.json"]
      diff: false
      changed_when: false

    - name: Fetch the copies
      ansible.builtin.fetch:
        src: "{{ __etcd_backup_copy.path }}/{{ item | basename }}"
        dest: "{{ etcd_backup_controller_directory }}/.incoming/"
        flat: true
      loop: ["{{ __etcd_backup_brought }}", "{{ __etcd_backup_brought }}.json"]
      become: false
      vars:
        ansible_become: false
      # Where become is forced all the same (-e), and with transfers that print what they carry.
      no_log: true
  # no_log hides the reason from the task, too; it is that of the transfer, without a content.
  rescue:
    - name: Fail with the reason
      ansible.builtin.fail:
        msg: >-
          {{ __etcd_backup_brought }} did not get to {{ etcd_backup_controller_directory }}. Seen:
          {{ ansible_failed_result.results | default([ansible_failed_result]) | map(attribute='msg', default='') | select
             | unique | join('; ') }}.
          Fix: see that {{ __etcd_backup_copies }} of the node and the controller have room for it; it stays on the node.
  always:
    - name: Remove the private copies
      ansible.builtin.file:
        path: "{{ __etcd_backup_copy.path }}"
        state: absent
      changed_when: false
      when: __etcd_backup_copy.path is defined

# Only the directory kept others out so far: what is fetched is written by the umask.
- name: Restrict the files to their owner
  ansible.builtin.file:
    path: "{{ etcd_backup_controller_directory }}/.incoming/{{ item | basename }}"
    mode: "0600"
  loop: ["{{ __etcd_backup_brought }}", "{{ __etcd_backup_brought }}.json"]
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}

- name: Move the files into place
  ansible.builtin.command:
    argv:
      - mv
      - "{{ etcd_backup_controller_directory }}/.incoming/{{ item | basename }}"
      - "{{ etcd_backup_controller_directory }}/{{ item | basename }}"
  loop: ["{{ __etcd_backup_brought }}.json", "{{ __etcd_backup_brought }}"]
  changed_when: true
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
