# SPDX-License-Identifier: GPL-3.0-or-later
# Kubespray and other tools also call their unit etcd.service. Replacing it would cut a live cluster off from its data.
---
- name: Check for an externally managed etcd
  ansible.builtin.command:
    argv: [grep, --files-without-match, Managed by kubeops.cluster, /etc/systemd/system/etcd.service]
  register: __etcd_other_unit
  changed_when: false
  check_mode: false
  # grep exits with 2 if the file is missing. The meaning of 0 and 1 depends on its version.
  failed_when: __etcd_other_unit.rc > 2

- name: Refuse to replace an externally managed etcd
  ansible.builtin.assert:
    that: __etcd_other_unit.stdout == ''
    quiet: true
    fail_msg: >-
      Refused by rule etcd_of_others: this host has an externally managed etcd, which this run would replace. Seen: {{
      __etcd_other_unit.stdout }} was not installed by this collection. Fix: if take_over_cluster was interrupted, run
      it again; if another tool manages the cluster, remove its hosts from the etcd group and describe its etcd in
      kubeops_external_etcd; if that etcd is no longer needed, remove the file.
  when: not __take_over_replaces_etcd | default(false)
  any_errors_fatal: true
