# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install the backup timer
  when: etcd_backup_timer | default('unchanged') == 'present'
  block:
    - name: Set up complete backups
      ansible.builtin.include_role:
        name: kubeops.cluster.etcd_backup
        tasks_from: "{{ 'keys' if groups['etcd'] | default([]) else 'recipients' }}"
      when: etcd_backup_recipients | default([]) | length > 0

    - name: Set up the timer
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: timer_present}
      when: groups | kubeops.cluster.etcd_group in group_names

# The record stays on all hosts until none needs another run.
- name: Require every host to be rebuilt
  kubeops.cluster.role_plan: {function: "etcd/etcd_restore.py:refuse_partial"}
  run_once: true

- name: Remove the snapshot, and the record of the rebuild
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: ["{{ __rebuild_cluster_directory }}", /etc/kubeops/rebuild]

- name: Print the result
  ansible.builtin.debug:
    msg: >-
      Rebuilt the control plane on {{ groups['control_plane'] | join(', ') }} from
      {{ __rebuild_cluster_backup.path | basename }}. Run backup_etcd now.
  run_once: true
