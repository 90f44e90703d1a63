# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Give the hosts time to start
  ansible.builtin.wait_for: {timeout: 5}
  delegate_to: localhost
  become: false
  vars: {ansible_become: false}
  run_once: true
  when: __diagnose_cluster_suspects.booting

- name: Inspect the hosts again
  ansible.builtin.import_tasks: inspect.yml
