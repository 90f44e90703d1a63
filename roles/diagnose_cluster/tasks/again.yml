# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Give the hosts time to start
  ansible.builtin.wait_for: {timeout: 5}
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true

- name: Find the symptoms again
  ansible.builtin.import_tasks: collect.yml
