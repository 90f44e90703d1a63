# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Run the safety checks
  ansible.builtin.include_tasks: refuse.yml

- name: Read what the machines and the cluster have now
  kubeops.cluster.restored_cluster:
    state: observed
  register: __etcd_restore_seen
  when: "'control_plane' in group_names"

- name: Load the variables of the pod network
  ansible.builtin.include_role: {name: kubeops.cluster.cni, tasks_from: variables, public: true}
  run_once: true
  when: __etcd_rescue_snapshot is undefined

- name: Compare the pod network and the DNS settings with the inventory
  kubeops.cluster.node_step:
    function: etcd/restored_network.py:compare
    per_host: {seen: __etcd_restore_seen}
  check_mode: true
  register: __etcd_restore_network
  run_once: true
  when: __etcd_rescue_snapshot is undefined

- name: Show what has changed since the snapshot
  kubeops.cluster.role_plan:
    function: etcd/since_snapshot.py:changes
    inputs:
      path: "{{ etcd_fetch_result.path }}"
      network: "{{ __etcd_restore_network }}"
    per_host: {seen: __etcd_restore_seen}
  register: __etcd_restore_changes
  run_once: true
  when: __etcd_rescue_snapshot is undefined

# rescue_etcd submits its own plan, if it needs approval.
- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: restore_etcd
    changes:
      - stage: etcd_restore
        host: cluster
        change: >-
          replace all data with {{ etcd_fetch_result.path | basename }}, SHA-256 {{ __etcd_restore_verified.verification.sha256 }}
        reason: "{{ __etcd_restore_changes.reason }}"
  run_once: true
  when: __etcd_rescue_snapshot is undefined

- name: Set up reinstalled hosts
  ansible.builtin.include_tasks: set_up.yml
  when: __etcd_restore.bare | length > 0

- name: Restore
  any_errors_fatal: true
  block:
    - name: Copy the snapshot and etcdutl to every member
      ansible.builtin.include_tasks: copy_files.yml
      when: __etcd_restore.member

    - name: Check that every member can be restored before stopping anything
      kubeops.cluster.etcd_restore:
        state: planned
        snapshot: "{{ __etcd_restore_options.snapshot }}"
        expect_sha256: "{{ __etcd_restore_options.expect_sha256 }}"
        decryption_file: "{{ __etcd_restore_options.decryption_file }}"
        name: "{{ __etcd_restore_options.name }}"
        initial_cluster: "{{ __etcd_restore_options.initial_cluster }}"
        cluster_token: "{{ __etcd_restore_options.cluster_token }}"
        above_revision: "{{ __etcd_restore_options.above_revision }}"
        data_dir: "{{ etcd_restore_data_dir }}"
        bin_dir: "{{ etcd_restore_bin_dir }}"
        bump_revision: "{{ etcd_restore_bump_revision }}"
        without_hash: "{{ etcd_restore_without_hash }}"
      vars: &member
        __etcd_restore_options: >-
          {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_restore.py:restore',
                    fetched=etcd_fetch_result, verified=__etcd_restore_verified, controller=__etcd_restore_controller.results,
                    copied=[__etcd_restore_copied | default({}), __etcd_restore_programs | default({})],
                    per_host={'disks': '__etcd_restore_disk', 'stopped': '__etcd_restore_stopped'}) }}
      when: __etcd_restore_options | length > 0

    - name: Save the cluster's settings and nodes
      kubeops.cluster.restored_cluster:
        state: saved
        revoked: "{{ __etcd_restore_changes.revoked }}"
        network: "{{ __etcd_restore_network.hashes | default({}) }}"
      when: "'control_plane' in group_names and __etcd_rescue_snapshot is undefined"

    - name: Require all members to pass the checks
      ansible.builtin.include_tasks: together.yml

    - name: Refuse a rescue if the quorum has returned
      ansible.builtin.include_role:
        name: kubeops.cluster.etcd_rescue
        tasks_from: still_newest.yml
      when: __etcd_rescue_snapshot is defined

    - name: Stop the API servers everywhere, then etcd
      ansible.builtin.include_tasks: stop.yml

    - name: Read the highest revision that clients may have seen
      kubeops.cluster.etcd_data_facts:
        data_dir: "{{ etcd_restore_data_dir }}"
        identify: false
      register: __etcd_restore_stopped
      when: __etcd_restore.member

    - name: Require all hosts to be stopped before the restore
      ansible.builtin.include_tasks: together.yml

    - name: Refuse a rescue that would lose newer data
      ansible.builtin.include_role:
        name: kubeops.cluster.etcd_rescue
        tasks_from: still_newest.yml
      when: __etcd_rescue_snapshot is defined

    # Clients that watch would miss events if the revision went back: https://github.com/kubernetes/kubernetes/issues/107457
    - name: Restore every member from the same snapshot
      kubeops.cluster.etcd_restore:
        state: "{{ 'planned' if ansible_check_mode else 'restored' }}"
        snapshot: "{{ __etcd_restore_options.snapshot }}"
        expect_sha256: "{{ __etcd_restore_options.expect_sha256 }}"
        decryption_file: "{{ __etcd_restore_options.decryption_file }}"
        name: "{{ __etcd_restore_options.name }}"
        initial_cluster: "{{ __etcd_restore_options.initial_cluster }}"
        cluster_token: "{{ __etcd_restore_options.cluster_token }}"
        above_revision: "{{ __etcd_restore_options.above_revision }}"
        data_dir: "{{ etcd_restore_data_dir }}"
        bin_dir: "{{ etcd_restore_bin_dir }}"
        bump_revision: "{{ etcd_restore_bump_revision }}"
        without_hash: "{{ etcd_restore_without_hash }}"
      vars: *member
      when: __etcd_restore_options | length > 0
      register: __etcd_restore_done
      changed_when: __etcd_restore_done.plan | default([]) | length > 0

    - name: Require all members to be restored before starting etcd
      ansible.builtin.include_tasks: together.yml

    - name: Start etcd, then the API servers
      ansible.builtin.include_tasks: start.yml

    - name: Result - name the restored snapshot
      ansible.builtin.debug:
        msg: >-
          etcd {{ kubeops_cluster_name | default('kubernetes') }}: restored from {{ etcd_fetch_result.path | basename }}, taken at
          {{ __etcd_restore_snapshot.taken_at }}; {{ __etcd_restore.members }} members agree at revision
          {{ __etcd_restore_cluster.cluster.revision | default('unknown') }}
      when: not ansible_check_mode and __etcd_restore.first
  # A snapshot contains every Secret, and its key also decrypts later snapshots.
  always:
    - name: Remove snapshot and key from the members
      ansible.builtin.file:
        path: "{{ __etcd_restore.directory }}"
        state: absent
      when: __etcd_restore.member
