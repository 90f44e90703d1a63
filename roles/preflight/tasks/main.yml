# SPDX-License-Identifier: GPL-3.0-or-later
# playbooks/create_cluster.yml imports the same three parts, each in its own play.
---
- name: Check the given variables, and read the cluster's values
  ansible.builtin.import_tasks: given.yml

- name: Keep the cluster's values
  ansible.builtin.import_tasks: keep_live.yml

- name: Check the inventory and the nodes
  ansible.builtin.import_tasks: checks.yml
