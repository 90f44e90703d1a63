# SPDX-License-Identifier: GPL-3.0-or-later
# On all hosts, after check_health.yml. Not all hosts take part in a batch, so turns.yml does this after its last one.
---
- name: Go on without workers that have died
  ansible.builtin.meta: end_host
  when: inventory_hostname in __rolling_update_readiness.dead | default([])

- name: Leave the rest to the next run if the maintenance window has ended
  ansible.builtin.include_tasks: stop_at_window_end.yml
  when: __rolling_update_next.closed | length > 0
