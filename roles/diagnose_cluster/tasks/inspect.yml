# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find the symptoms
  ansible.builtin.import_tasks: collect.yml

- name: Compare them with what they should be
  ansible.builtin.include_tasks: compare.yml
  when: __diagnose_cluster_suspects.settings
