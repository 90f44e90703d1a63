# SPDX-License-Identifier: GPL-3.0-or-later
# Takes the cluster lock. If the playbook fails before common/unlock.yml, the lock ends with its process.
---
- name: Lock - only one run changes the cluster
  # A refusal stops only the hosts of this play, so it includes every host that the playbook may change.
  hosts: >-
    {{ ['control_plane', 'workers', 'windows_workers', 'load_balancers', 'etcd'] | kubeops.cluster.hosts_due('if_anything_changes')
       + ['control_plane', 'workers'] | kubeops.cluster.hosts_due('existing_load_balancers')
       + ['control_plane'] | kubeops.cluster.hosts_due('formerly_single_node')
       if playbook_locks_if_due | default(false) else 'all' }}
  gather_facts: false
  tags: always
  tasks:
    - name: Take the cluster lock
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:lock"}
      run_once: true
      register: __cluster_lock

    - name: Return API servers that an interrupted run left out of the load balancers
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:resume"}
      run_once: true
      # The plan of create_cluster lists all drained API servers, regardless of who drained them.
      when: __cluster_lock.interrupted | default(false) or playbook_locks_if_due | default(false)
