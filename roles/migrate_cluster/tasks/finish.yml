# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe again
  ansible.builtin.import_tasks: observe.yml

- name: Result - check whether every node has been changed
  kubeops.cluster.role_plan:
    function: migration/plan.py:outcome
    inputs: {planned: "{{ __migrate_cluster_plan }}"}
  run_once: true
  register: __migrate_cluster_outcome

- name: Remove the old state
  when: __migrate_cluster_outcome.finishes and not ansible_check_mode
  block:
    - name: Refuse while a pod has an address that would stop working
      kubeops.cluster.node_step:
        function: migration/steps.py:in_cluster
        options:
          step: require_unused
          settings: "{{ __migrate_cluster_network }}"
      run_once: true
      when: not __migrate_cluster_network.replaces_plugin | default(true)

    - name: Record that there is no way back
      kubeops.cluster.migration:
        step: record
        settings: "{{ __migrate_cluster_plan.records.finish }}"
      when: inventory_hostname in groups['control_plane']

    - name: Remove what only the old state needed
      ansible.builtin.include_tasks: "{{ __migrate_cluster_kind }}/finish.yml"
      loop: "{{ __migrate_cluster_plan.kinds }}"
      loop_control:
        loop_var: __migrate_cluster_kind

    - name: Remove the record of the migration
      kubeops.cluster.migration:
        step: record
      when: inventory_hostname in groups['control_plane']
