# SPDX-License-Identifier: GPL-3.0-or-later
# With these facts, all roles and the following checks use the cluster's settings instead of defaults.
---
- name: Read the cluster's values
  ansible.builtin.import_tasks: read_live.yml

- name: Keep the cluster's values
  ansible.builtin.import_tasks: keep_live.yml
