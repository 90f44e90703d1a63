# SPDX-License-Identifier: GPL-3.0-or-later
---
# Windows has no sudo, so a become setting for all hosts applies only to Linux. The tasks set ansible_become to this
# value, so it cannot read their own variable.
__windows_worker_become: >-
  {{ ansible_facts.kubeops_node.runas | default(false)
     or ('runas' in ansible_become_method | default('') and hostvars[inventory_hostname].ansible_become | default(false) | bool) }}
