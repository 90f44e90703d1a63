# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the settings of the live cluster
  kubeops.cluster.live_settings:
  run_once: true
  register: __preflight_live
