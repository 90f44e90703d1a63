# SPDX-License-Identifier: GPL-3.0-or-later
# No task connects to a worker that is down, unless __plan_upgrade_tries_down asks to keep those that Ansible can reach.
---
- name: Find workers that are down
  kubeops.cluster.upgrade_cluster_facts:
    only_down: true
  run_once: true
  register: __plan_upgrade_found
  # No worker is left out then, and the plan reports this failure.
  failed_when: false

- name: Find their hosts
  kubeops.cluster.role_plan:
    function: upgrade/upgrade.py:down_hosts
    inputs: {found: "{{ __plan_upgrade_found }}"}
  run_once: true
  register: __plan_upgrade_down

- name: Leave them out
  ansible.builtin.include_tasks: skip_host.yml
  when: inventory_hostname in __plan_upgrade_down.hosts
