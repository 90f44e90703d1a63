# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse an empty cluster if data is missing
  ansible.builtin.include_tasks: refuse.yml
  when: __etcd_data_stats is not defined

# An empty plan has compared them, and its run does not hold the cluster lock.
- name: Install binaries and certificates
  ansible.builtin.import_tasks: prepare.yml
  when: not __cluster_plan_empty | default(false)

- name: Start or join the member
  any_errors_fatal: true
  block:
    - name: Inspect the member, and refuse an unsafe version change
      kubeops.cluster.etcd_instance:
        state: "{{ __etcd_options.state }}"
        first: "{{ __etcd_options.first }}"
        name: "{{ __etcd_options.name }}"
        address: "{{ __etcd_options.address }}"
        data_dir: "{{ __etcd_options.data_dir }}"
        client_port: "{{ __etcd_options.client_port }}"
        peer_port: "{{ __etcd_options.peer_port }}"
        settings: "{{ __etcd_options.settings | default(omit) }}"
        # ansible-lint takes the options for a string, which has a method of this name.
        replace: "{{ __etcd_options.replace | default(omit) }}"  # noqa: jinja[invalid]
        timeout: "{{ __etcd_options.timeout | default(omit) }}"
        endpoints: "{{ __etcd_options.endpoints | default(omit) }}"
        ca_file: "{{ __etcd_options.ca_file | default(omit) }}"
        cert_file: "{{ __etcd_options.cert_file | default(omit) }}"
        key_file: "{{ __etcd_options.key_file | default(omit) }}"
        binary: "{{ __etcd_options.binary }}"
        version: "{{ __etcd_options.version }}"
        files: "{{ __etcd_options.files }}"
      vars:
        __etcd_options: >-
          {{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:member',
                    bundled=__etcd_bundled.needed | default([]), state='observed') }}
      register: __etcd_observed

    - name: Decide which members act at the same time
      kubeops.cluster.role_plan:
        function: etcd/etcd.py:turns
        per_host: {inspected: __etcd_observed}
      register: __etcd

    - name: Configure, start, join or restart members, one at a time
      ansible.builtin.include_tasks: turn.yml
      loop: "{{ __etcd.turns }}"
      loop_control:
        loop_var: __etcd_turn

- name: Verify that all members are one healthy cluster
  kubeops.cluster.etcd_verify:
    endpoints: "{{ __etcd_options.endpoints | default(omit) }}"
    ca_file: "{{ __etcd_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_options.key_file | default(omit) }}"
    members: "{{ __etcd_options.members }}"
    excused: "{{ __etcd_options.excused }}"
    content: "{{ __etcd_options.content | default(omit) }}"
    bin_dir: "{{ __etcd_options.bin_dir }}"
    timeout: "{{ __etcd_options.timeout | default(omit) }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:verification') }}"
  run_once: true
  when: not ansible_check_mode
