# SPDX-License-Identifier: GPL-3.0-or-later
# A failing disk does not block the rescue if the others have the newest data. A responding member is stopped only after
# a snapshot of it.
---
- name: Find reinstalled hosts
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_restore
    tasks_from: bare.yml

# They may have kept the disk with the data.
- name: Set up reinstalled hosts
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_restore
    tasks_from: set_up.yml
  when: __etcd_restore.bare | length > 0

- name: Find etcd's binaries and data
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_restore
    tasks_from: program.yml

- name: Back up the members that respond
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: take_own}
  vars: &backup
    etcd_backup_cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
    __etcd_backup_directory: "{{ etcd_rescue_snapshot_directory }}"
    __etcd_backup_for_this_run: true
    # The cluster is down, so a running backup is reported, not waited for.
    __etcd_backup_lock_timeout: 60
  when: inventory_hostname in __etcd_rescue.to_back_up

- name: Record what each member has saved
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:saved
    inputs:
      backup: "{{ __etcd_backup_result | default({}) }}"
  register: __etcd_rescue_running

- name: Refuse to stop a running member without a snapshot
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:refuse_unsaved
    per_host:
      asked: __etcd_rescue_asked
      disks: __etcd_rescue_disk
      running: __etcd_rescue_running
  register: __etcd_rescue_saved
  run_once: true

# They may be crash looping on unusable data. Without a quorum, stopping them does no harm.
- name: Stop kubeadm's etcd if it is not responding
  kubeops.cluster.static_pods:
    state: stopped
    names: [etcd]
  when: __etcd_restore.stacked and inventory_hostname in __etcd_rescue_saved.salvageable

- name: Stop the unit etcd if it is not responding
  ansible.builtin.systemd_service:
    name: etcd
    state: stopped
  when: __etcd_restore.unit and inventory_hostname in __etcd_rescue_saved.salvageable

- name: Read the disks again
  ansible.builtin.include_tasks: look.yml

# A member that started without a quorum does not respond, and its database was locked until now.
- name: Refuse if members outside the inventory may have a quorum
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:refuse_elsewhere
    per_host:
      asked: __etcd_rescue_asked
      disks: __etcd_rescue_disk
  run_once: true

- name: Save the data on those disks
  kubeops.cluster.etcd_salvage:
    name: "{{ __etcd_rescue_options.name }}"
    data_dir: "{{ __etcd_rescue_options.data_dir }}"
    directory: "{{ etcd_rescue_snapshot_directory }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
    bin_dir: "{{ __etcd_restore.bin_dir }}"
  vars:
    __etcd_rescue_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_rescue.py:salvage',
                per_host={'asked': '__etcd_rescue_asked', 'disks': '__etcd_rescue_disk'}) }}
  when: __etcd_rescue_options | length > 0
  register: __etcd_rescue_salvaged
  # A disk that is damaged or full; the reason is reported below.
  failed_when: false

- name: Choose the newest data, and refuse to lose unreadable newer data
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:choose
    per_host:
      disks: __etcd_rescue_disk
      running: __etcd_rescue_running
      salvaged: __etcd_rescue_salvaged
  register: __etcd_rescue_choice
  run_once: true

- name: Copy the newest snapshot to the controller
  ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: to_controller}
  vars:
    <<: *backup
    __etcd_backup_controller_directory: "{{ etcd_rescue_directory }}"
    __etcd_backup_source: "{{ __etcd_rescue_choice.snapshot }}"
  when: inventory_hostname == __etcd_rescue_choice.host

- name: Use this snapshot for the restore
  ansible.builtin.set_fact:
    __etcd_rescue_snapshot: "{{ hostvars[__etcd_rescue_choice.host].__etcd_backup_copied.file }}"
  when: not ansible_check_mode

- name: Result - report which host has the newest data
  ansible.builtin.debug:
    msg: "{{ __etcd_rescue_choice.line }}"
  run_once: true
