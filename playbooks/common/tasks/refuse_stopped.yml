# SPDX-License-Identifier: GPL-3.0-or-later
# The declarations in plugin_utils/_inventory/playbooks.py say which playbooks refuse.
---
- name: Refuse a stopped cluster, or one that is being migrated
  kubeops.cluster.node_step:
    function: power/machines.py:refuse_stopped
    options: {playbook: "{{ playbook_id | default('') }}"}
  register: __inventory_probe
  run_once: true
