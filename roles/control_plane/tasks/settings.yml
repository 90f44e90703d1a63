# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Apply changed settings
  kubeops.cluster.node_step:
    function: create/control_plane.py:settings
    options: {revive_only: "{{ __control_plane_revive_only | default(false) }}"}
  register: __control_plane_settings
  # A setting that fails here must not reach another node.
  any_errors_fatal: true

- name: Apply settings that need a drain
  ansible.builtin.include_tasks: drain.yml
  when:
    - __control_plane_settings.needs_uncordon | default(false)
    - not __control_plane_revive_only | default(false)
