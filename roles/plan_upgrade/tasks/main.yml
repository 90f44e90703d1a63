# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse a missing package source and unreadable files
  kubeops.cluster.role_plan: {function: "upgrade/upgrade_steps.py:refuse_request"}
  run_once: true

# An upgrade has done this before its first plan.
- name: Leave out workers that are down
  ansible.builtin.include_tasks: skip_down.yml
  when: __rolling_update_operation is undefined

- name: Observe nodes and cluster
  ansible.builtin.import_tasks: observe.yml

- name: Read available versions from the repository
  kubeops.cluster.package_versions:
    repository_url: "{{ kubeops_repository_url | default('https://pkgs.k8s.io/core:/stable:', true) }}"
    running: "{{ (__plan_upgrade_seen.cluster | default({})).api_servers | default({}) | dict2items | map(attribute='value') | list }}"
    target: "{{ kubeops_version }}"
  run_once: true
  # With --limit, the run may contain only Windows workers.
  delegate_to: "{{ groups['control_plane'][0] if inventory_hostname in groups['windows_workers'] | default([]) else omit }}"
  register: __plan_upgrade_listed
  environment: "{{ __plan_upgrade_environment }}"
  when:
    - kubeops_package_source | default('repository', true) == 'repository'
    - plan_upgrade_available | length == 0

- name: Plan the upgrade
  kubeops.cluster.upgrade_plan:
    cluster: "{{ __plan_upgrade_seen.cluster | default({}, true) }}"
    cluster_error: "{{ __plan_upgrade_seen.msg | default('', true) }}"
    target: "{{ kubeops_version }}"
    available: "{{ plan_upgrade_available or __plan_upgrade_listed.versions | default([], true) }}"
    bundle: "{{ __plan_upgrade_options.bundle }}"
    release_data: "{{ __plan_upgrade_options.release_data | default(omit) }}"
    etcd_upgrade: "{{ __plan_upgrade_etcd }}"
    unpin_etcd: "{{ __plan_upgrade_options.unpin_etcd }}"
    trial: "{{ __plan_upgrade_options.trial }}"
    fail: false
    down: "{{ __plan_upgrade_down.hosts | default([]) + __rolling_update_readiness.dead | default([]) }}"
    workers: "{{ plan_upgrade_workers }}"
    workers_at_once: "{{ __plan_upgrade_workers_at_once }}"
    max_unavailable: "{{ __plan_upgrade_max_unavailable }}"
    canary: "{{ __plan_upgrade_canary }}"
    groups: "{{ __plan_upgrade_groups }}"
    drain: "{{ __plan_upgrade_drain }}"
    drain_timeout: "{{ __plan_upgrade_drain_timeout }}"
    delete_empty_dir: "{{ __plan_upgrade_delete_empty_dir }}"
    evict_unmanaged: "{{ __plan_upgrade_evict_unmanaged }}"
    end_of_life: "{{ plan_upgrade_end_of_life }}"
    skip: "{{ plan_upgrade_skip }}"
    disk_free_mib: "{{ plan_upgrade_disk_free_mib }}"
    certificate_hours: "{{ plan_upgrade_certificate_hours }}"
  vars:
    __plan_upgrade_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:plan') }}"
  run_once: true
  register: plan_upgrade_result

- name: Fail if the plan has errors
  ansible.builtin.import_tasks: refuse.yml
  when:
    - plan_upgrade_result.allowed is false
    - lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:on_errors').fail

- name: Verify the signatures of what will be installed
  kubeops.cluster.role_plan: {function: "create/signatures.py:of_upgrade"}
  run_once: true

- name: Write the plan as JSON
  kubeops.cluster.role_plan: {function: "upgrade/upgrade_steps.py:plan_file"}
  run_once: true
