# SPDX-License-Identifier: GPL-3.0-or-later
# The declarations in plugin_utils/_inventory/playbooks.py say which playbooks refuse.
---
- name: Refuse a stopped cluster
  kubeops.cluster.node_step:
    function: power/machines.py:refuse_stopped
    options: {playbook: "{{ playbook_id | default('') }}"}
  run_once: true
