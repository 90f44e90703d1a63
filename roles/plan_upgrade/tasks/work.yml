# SPDX-License-Identifier: GPL-3.0-or-later
# For patch_nodes and migrate_cluster, which keep the Kubernetes version.
---
- name: Plan the work on the nodes
  kubeops.cluster.upgrade_plan:
    cluster: "{{ __plan_upgrade_seen.cluster | default({}, true) }}"
    cluster_error: "{{ __plan_upgrade_seen.msg | default('', true) }}"
    work: "{{ __plan_upgrade_work.work }}"
    migration: "{{ __plan_upgrade_work.migration | default(omit) }}"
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
    fail: false
  run_once: true
  register: plan_upgrade_result

- name: Fail if the plan has errors
  ansible.builtin.import_tasks: refuse.yml
  when: plan_upgrade_result.allowed is false
