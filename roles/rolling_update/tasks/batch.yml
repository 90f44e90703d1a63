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

    - name: Change the nodes of the batch
      ansible.builtin.include_tasks: "{{ 'node.yml' if __rolling_update_work is undefined else 'static_pods.yml' }}"
      when: inventory_hostname in __rolling_update_batch and inventory_hostname not in __rolling_update_readiness.dead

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
