# SPDX-License-Identifier: GPL-3.0-or-later
---
# What this node needs, according to the plan.
__patch_nodes_due: "{{ (__patch_nodes_needs | default({})).due | default([]) }}"
# Packages may ask for a reboot when they are installed.
__patch_nodes_may_reboot: "{{ 'reboots' in (patch_nodes_only or ['reboots']) }}"
