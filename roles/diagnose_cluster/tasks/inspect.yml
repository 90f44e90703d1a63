# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find the symptoms
  ansible.builtin.import_tasks: collect.yml

# One task for both, because a skipped task also starts a process for each host.
- name: Look again while hosts are starting, or compare what fails
  ansible.builtin.include_tasks: "{{ 'again' if __diagnose_cluster_suspects.waits_until else 'compare' }}.yml"
  when: __diagnose_cluster_suspects.waits_until | length > 0 or __diagnose_cluster_suspects.settings
