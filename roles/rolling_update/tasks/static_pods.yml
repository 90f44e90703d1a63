# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Replace the node's static pods
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: "{{ __rolling_update_work }}"}
