# SPDX-License-Identifier: GPL-3.0-or-later
# On the hosts of one batch, and on the first host. __rolling_update_work: a stage for static pods; else they are drained.
---
- name: Continue only if all nodes are healthy
  ansible.builtin.import_tasks: check_health.yml

- name: Work on the batch
  when: __rolling_update_next.closed | length == 0
  block:
    # An application may have failed since the last batch, for example during the soak time.
    - name: Continue only if the applications respond
      ansible.builtin.import_tasks: check_error_budget.yml
      when: upgrade_cluster_urls is truthy and __rolling_update_work is undefined

    - name: Replace the node's static pods
      ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: "{{ __rolling_update_work }}"}
      when: __rolling_update_work is defined and inventory_hostname in __rolling_update_batch

    - name: Drain and change the nodes
      ansible.builtin.include_tasks: node.yml
      when: __rolling_update_work is undefined and inventory_hostname in __rolling_update_batch

    - name: Stop if too many requests failed
      ansible.builtin.import_tasks: check_error_budget.yml

    - name: Wait before the next batch
      ansible.builtin.wait_for:
        timeout: "{{ upgrade_cluster_soak }}"
      delegate_to: localhost
      become: false
      vars: {ansible_become: false}
      run_once: true
      when:
        - upgrade_cluster_soak | int > 0
        - upgrade_cluster_group != 'control_plane'
        - not ansible_check_mode
