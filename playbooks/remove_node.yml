# SPDX-License-Identifier: GPL-3.0-or-later
# Removes worker and control plane nodes from the cluster, whether they are reachable or not.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.remove_node -e node=w3 -e kubeops_confirm=production
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: remove_node
    playbook_needs: [control_plane, workers, windows_workers]
    playbook_requires: [control_plane]
    playbook_hosts: [node]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Remove - drain the node, remove it from the cluster, and reset the machine
  hosts: >-
    {{ (node | default('') | kubeops.cluster.host_names)
       + [['control_plane', 'load_balancers'] | kubeops.cluster.group_pattern(groups)]
       + (['workers'] | kubeops.cluster.hosts_due('with_local_load_balancer')
          if node | default('') | kubeops.cluster.host_names | select('in', groups['control_plane'] | default([])) | list else []) }}
  gather_facts: false
  vars:
    kubeops_leaving: "{{ node }}"
  roles:
    - kubeops.cluster.remove_node

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
