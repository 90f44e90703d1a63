# SPDX-License-Identifier: GPL-3.0-or-later
---
# What a caller of take.yml can set. It cannot override the public variables if those are extra variables.
__etcd_backup_timer: "{{ etcd_backup_timer }}"
__etcd_backup_directory: "{{ etcd_backup_directory }}"
__etcd_backup_schedule: "{{ etcd_backup_schedule }}"
__etcd_backup_controller_directory: "{{ etcd_backup_controller_directory }}"
# Off, because the backup job may have a longer retention than this run.
__etcd_backup_prune: false
# The hosts that may take the snapshot. Empty means all etcd hosts.
__etcd_backup_hosts: []
# endpoints, ca_file, cert_file and key_file, instead of those of the inventory's etcd.
__etcd_backup_connection: {}
__etcd_backup_lock_timeout: 4500
# Whether a failed copy, or a test restore that could not run, fails the run.
__etcd_backup_strict: true
# Whether a missing snapshot does. Otherwise the result has failed_with.
__etcd_backup_required: true
# Whether to also encrypt for a key that lasts until this run ends, so that the run can restore its own copy.
__etcd_backup_for_this_run: false
# For to_controller.yml: the snapshot on this host.
__etcd_backup_source: ""
