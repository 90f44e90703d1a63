# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Use the cluster's values for unset variables
  ansible.builtin.set_fact:
    "{{ item.key }}": "{{ item.value }}"
  loop: "{{ __preflight_live.kept[inventory_hostname] | default({}) | dict2items }}"
  loop_control:
    label: "{{ item.key }}"
