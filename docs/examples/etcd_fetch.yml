# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Download the last snapshot before an incident
  hosts: control_plane
  gather_facts: false
  roles:
    - role: kubeops.cluster.etcd_fetch
      etcd_fetch_snapshot: before:2026-11-21T10:00Z
      etcd_fetch_directory: ~/backups/production
