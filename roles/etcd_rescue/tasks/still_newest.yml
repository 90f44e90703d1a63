# SPDX-License-Identifier: GPL-3.0-or-later
# If the network recovers between the snapshot and the stop, etcd regains its quorum, and new writes are in no snapshot.
# So the restore runs this check right before the stop, and again after it.
---
- name: Read disks and members once more
  ansible.builtin.include_tasks: ask.yml

- name: Refuse to lose data written in the meantime
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:refuse_older
    per_host:
      asked: __etcd_rescue_asked
      disks: __etcd_rescue_disk
      running: __etcd_rescue_running
      salvaged: __etcd_rescue_salvaged
  run_once: true
