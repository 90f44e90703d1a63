# SPDX-License-Identifier: GPL-3.0-or-later
---
# Each of the two steps is skipped unless it is the runtime's source.
- name: Install or download packages
  kubeops.cluster.packages:
    packages: "{{ __container_runtime_options.packages }}"
    # ansible-lint takes the lookup's result for a string, which has a method of this name.
    replace: "{{ __container_runtime_options.replace }}"  # noqa: jinja[invalid]
    advice: "{{ __container_runtime_options.advice }}"
    repository: "{{ __container_runtime_options.repository | default(omit) }}"
    fallback: "{{ __container_runtime_options.fallback | default(omit) }}"
    read_lists: "{{ __container_runtime_options.read_lists }}"
    services: "{{ __container_runtime_options.services }}"
    program: "{{ __container_runtime_options.program | default(omit) }}"
    keys: "{{ __container_runtime_options['keys'] }}"
    contents: "{{ __container_runtime_options.contents }}"
    proxies: "{{ __container_runtime_options.proxies }}"
  vars:
    __container_runtime_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/container_runtime_program.py:packages') }}
  when: __container_runtime_options | length > 0
  register: __container_runtime_program
  throttle: "{{ __container_runtime.at_once | default(0) }}"

- name: Install from the bundle
  ansible.builtin.include_tasks: bundle.yml
  when: __container_runtime_program is skipped

- name: Observe the node with its new runtime
  kubeops.cluster.node_facts:
  when: __container_runtime_program.changed and not ansible_check_mode
