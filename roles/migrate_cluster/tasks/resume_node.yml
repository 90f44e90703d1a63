# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Finish this node
  any_errors_fatal: true
  vars:
    upgrade_cluster_group: "{{ 'control_plane' if inventory_hostname in groups['control_plane'] else 'workers' }}"
    __upgrade_cluster_batch: ["{{ inventory_hostname }}"]
  block:
    - name: Take the API server of the unfinished node out of service
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:begin"}
      when: inventory_hostname in groups['control_plane']

    - name: Drain it, in case it has been uncordoned
      kubeops.cluster.node_drain:
        batches: [["{{ __migrate_cluster_node }}"]]
        reason: upgrade_cluster
        timeout: "{{ upgrade_cluster_drain_timeout }}"
        delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir }}"
        evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged }}"
        wait_for: "{{ upgrade_cluster_wait_for }}"
        wait_timeout: "{{ upgrade_cluster_wait_timeout }}"
      when: upgrade_cluster_drain | bool

    - name: Change it
      ansible.builtin.import_tasks: change_node.yml

    - name: Run the hook drained_node
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.drained_node }}"
      when: upgrade_cluster_hooks.drained_node is defined

    # On the way back, the node may work again only after this.
    - name: Reboot it, if its change needs that
      when: inventory_hostname in __migrate_cluster_plan.reboots
      block:
        - name: Hand over its etcd leadership and virtual address
          kubeops.cluster.node_step: {function: "nodes/maintenance.py:prepare_shutdown"}
          when: inventory_hostname in groups['control_plane']

        - name: Hand over the virtual address of an unfinished worker
          kubeops.cluster.virtual_address:
          when:
            - inventory_hostname not in groups['control_plane']
            - inventory_hostname in groups['load_balancers'] | default([])

        - name: Reboot the unfinished node
          ansible.builtin.reboot:
            reboot_timeout: "{{ upgrade_cluster_reboot_timeout }}"

    - name: Return its API server to the load balancers
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:end"}
      when: inventory_hostname in groups['control_plane']

    - name: Test it
      ansible.builtin.import_tasks: test_node.yml

    - name: Uncordon it
      kubeops.cluster.node_drain:
        batches: [["{{ __migrate_cluster_node }}"]]
        reason: upgrade_cluster
        state: schedulable
        wait_timeout: "{{ upgrade_cluster_wait_timeout }}"

    - name: Run the hook after_node
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
      when: upgrade_cluster_hooks.after_node is defined
  rescue:
    - name: Record the failure
      kubeops.cluster.role_plan: {function: "upgrade/upgrade.py:last_failure"}
      register: __migrate_cluster_failure

    - name: Return the API server to the load balancers after the failure
      kubeops.cluster.node_step: {function: "nodes/maintenance.py:abort"}
      when: inventory_hostname in groups['control_plane']

    - name: Report the failure
      ansible.builtin.fail:
        msg: "{{ __migrate_cluster_failure.cause }}"
