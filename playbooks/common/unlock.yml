# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Unlock - other runs may change the cluster
  hosts: >-
    {{ [] if playbook_keeps_lock | default(false)
       else ['control_plane', 'workers', 'windows_workers', 'load_balancers', 'etcd'] | kubeops.cluster.hosts_due('if_anything_changes')
       if playbook_locks_if_due | default(false) else 'all' }}
  gather_facts: false
  tags: always
  tasks:
    - name: Release the cluster lock
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:unlock"}
      run_once: true
