# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Begin a batch
  ansible.builtin.include_tasks: batch.yml
  when: __rolling_update_next.closed | length == 0
