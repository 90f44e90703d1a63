# SPDX-License-Identifier: GPL-3.0-or-later
# Takes a backup of each host's own member, also without quorum. It fails no host: see failed_with in the result.
---
- name: Back up this host's member
  vars: {__etcd_backup_required: false}
  block:
    - name: Backup key
      ansible.builtin.import_tasks: share.yml

    - name: Take a backup of this host's member, and test it
      kubeops.cluster.node_step:
        function: etcd/etcd_backup_take.py:take_own
        inputs: {shared: "{{ __etcd_backup_shared }}"}
      register: __etcd_backup_result
