# SPDX-License-Identifier: GPL-3.0-or-later
---
# Workers that wait for the last step do not need this step's binaries either.
- name: Remove downloaded binaries
  ansible.builtin.include_tasks: remove_downloads.yml
  when: not __upgrade_cluster_windows

- name: Remove downloaded binaries from Windows workers
  ansible.builtin.include_role:
    name: kubeops.cluster.windows_worker
    tasks_from: clear
  vars:
    windows_worker_version: "{{ upgrade_cluster_hop.to }}"
  when: __upgrade_cluster_windows
