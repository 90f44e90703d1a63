# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Inspect the hosts
  ansible.builtin.import_tasks: inspect.yml

- name: Result - show the causes
  kubeops.cluster.role_plan:
    function: health/diagnosis.py:conclude
    per_host:
      collected: __diagnose_cluster_evidence
      probed: __diagnose_cluster_paths
      compared: __diagnose_cluster_compared
  register: __diagnose_cluster
  run_once: true

- name: Save an archive
  ansible.builtin.include_tasks: archive.yml
  when: diagnose_cluster_archive is truthy
