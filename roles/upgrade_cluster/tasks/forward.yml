# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read settings that the inventory does not have
  ansible.builtin.include_role:
    name: kubeops.cluster.preflight
    tasks_from: live_settings

- name: Plan the upgrade
  ansible.builtin.include_tasks: plan.yml

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: "{{ __upgrade_cluster_playbook }}"
    upgrade: "{{ plan_upgrade_result }}"
  run_once: true

# A refusal has ended the run by now. With nothing to upgrade, or with gate.observed skipped, some hosts may be absent.
- name: Choose the hosts that take part
  kubeops.cluster.role_plan: {role: upgrade_cluster_participants}
  run_once: true
  register: __upgrade_cluster_run

- name: Skip hosts that have not joined
  ansible.builtin.meta: end_host
  when: inventory_hostname in __upgrade_cluster_run.unjoined_hosts

- name: Clean up after earlier runs, then upgrade
  block:
    - name: Return API servers that an interrupted run left out of the load balancers
      kubeops.cluster.node_step: {name: resume_maintenance}
      run_once: true

    - name: Uncordon nodes that an interrupted run left cordoned
      kubeops.cluster.node_drain:
        batches: ["{{ __upgrade_cluster_run.nodes }}"]
        reason: upgrade_cluster
        state: schedulable
      run_once: true

    - name: Stop the measurement of an interrupted run
      kubeops.cluster.api_probe:
        state: stopped
      when: inventory_hostname in groups['control_plane']

    - name: Remove the etcd image tag from the cluster's configuration
      kubeops.cluster.node_step: {name: upgrade_unpin_etcd}
      run_once: true
      when: upgrade_cluster_unpin_etcd | bool and __upgrade_cluster_playbook == 'upgrade_cluster'

    - name: Upgrade
      ansible.builtin.include_tasks: upgrade.yml
      when: plan_upgrade_result.road.hops | length > 0

    # An earlier run may have ended after its last node, before it verified the cluster.
    - name: Verify the cluster if nothing is left to upgrade
      ansible.builtin.include_role:
        name: kubeops.cluster.cluster_verify
      vars:
        cluster_verify_version: "{{ '' if __upgrade_cluster_mode == 'trial' else plan_upgrade_result.road.target }}"
      when: plan_upgrade_result.road.hops | length == 0
  always:
    - name: Release the cluster lock
      kubeops.cluster.node_step: {name: unlock}
      run_once: true
