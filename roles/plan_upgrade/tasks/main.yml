# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Observe nodes and cluster
  ansible.builtin.import_tasks: observe.yml

- name: Read available versions from the repository
  kubeops.cluster.package_versions:
    repository_url: "{{ plan_upgrade_repository_url }}"
    running: "{{ (__plan_upgrade_seen.cluster | default({})).api_servers | default({}) | dict2items | map(attribute='value') | list }}"
    target: "{{ plan_upgrade_version }}"
  run_once: true
  # With --limit, the run may contain only Windows workers.
  delegate_to: "{{ groups['control_plane'][0] if inventory_hostname in groups['windows_workers'] | default([]) else omit }}"
  register: __plan_upgrade_listed
  environment: "{{ __plan_upgrade_environment }}"
  when:
    - plan_upgrade_package_source == 'repository'
    - plan_upgrade_available | length == 0

- name: Plan the upgrade
  kubeops.cluster.node_step: {name: upgrade_plan}
  run_once: true
  register: plan_upgrade_result

- name: Verify the signatures of what will be installed
  kubeops.cluster.role_plan: {role: upgrade_signatures}
  run_once: true
  when: kubeops_signatures is defined or kubeops_bundle_signers is defined

- name: Write the plan as JSON
  kubeops.cluster.role_plan: {role: plan_upgrade}
  run_once: true
