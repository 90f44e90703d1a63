# SPDX-License-Identifier: GPL-3.0-or-later
# For control plane and etcd hosts. Restarts no component.
---
- name: Schedule backups
  vars: {__etcd_backup_for_timer: true}
  block:
    - name: Backup key and credentials
      ansible.builtin.import_tasks: share.yml

    - name: Install the backup timer
      kubeops.cluster.etcd_backup:
        state: "{{ __etcd_backup_options.state }}"
        options: "{{ __etcd_backup_options.options | default(omit) }}"
        kept: "{{ __etcd_backup_options.kept | default(omit) }}"
        program_version: "{{ __etcd_backup_options.program_version | default(omit) }}"
        program_content: "{{ __etcd_backup_options.program_content | default(omit) }}"
      vars:
        __etcd_backup_options: >-
          {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_backup.py:timer',
                    shared=__etcd_backup_shared) }}
      when: __etcd_backup_options | length > 0
      register: __etcd_backup_installed

    - name: Take the first backup
      kubeops.cluster.node_step:
        function: etcd/etcd_backup_take.py:first
        inputs: {shared: "{{ __etcd_backup_shared }}"}
        per_host: {timers: __etcd_backup_installed}
      run_once: true
