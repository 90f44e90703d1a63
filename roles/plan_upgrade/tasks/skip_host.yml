# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether the worker is reachable
  ansible.builtin.ping:
  ignore_unreachable: true
  register: __plan_upgrade_reply
  when: __plan_upgrade_tries_down

- name: Go on without this worker
  ansible.builtin.meta: end_host
  when: __plan_upgrade_reply is skipped or __plan_upgrade_reply is unreachable
