# SPDX-License-Identifier: GPL-3.0-or-later
---
# In check mode there is no snapshot, and only the options are validated.
- name: Upload the snapshot to the targets
  kubeops.cluster.etcd_ship:
    path: "{{ __etcd_backup_taken.snapshot | default(etcd_backup_directory, true) }}"
    targets: "{{ etcd_backup_targets }}"
    retention: "{{ __etcd_backup_retention }}"
    https_proxy: "{{ kubeops_https_proxy | default(omit, true) }}"
    no_proxy: "{{ kubeops_no_proxy | default(omit, true) }}"
