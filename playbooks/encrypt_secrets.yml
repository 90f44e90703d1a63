# SPDX-License-Identifier: GPL-3.0-or-later
# Enables encryption at rest for Secrets on a live cluster, or rotates its key, and verifies the result in etcd. It
# removes the unencrypted revisions from etcd's files. An interrupted run can be repeated.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.encrypt_secrets
#   ansible-playbook -i inventory/ha kubeops.cluster.encrypt_secrets -e encrypt_secrets_key_created_before=2026-11-21
#   ansible-playbook -i inventory/ha kubeops.cluster.encrypt_secrets -e encrypt_secrets_remove_old_keys=true -e kubeops_confirm=production
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane]
    playbook_requires: [control_plane]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Plan - compare the keys of the API servers with those in etcd
  hosts: "{{ ['control_plane', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Read the keys of all control planes and all Secrets
      kubeops.cluster.node_step: {function: "encryption/encrypt_secrets.py:plan"}
      register: __encrypt_secrets
      run_once: true

    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: encrypt_secrets
        changes: "{{ __encrypt_secrets.changes }}"
      run_once: true

- name: Keys - let every API server read with the new key
  hosts: control_plane
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Add the key and restart the API server
      kubeops.cluster.node_step: {function: "encryption/encrypt_secrets.py:carry_out", options: {stage: add}}
      when: "'add' in __encrypt_secrets.stages and not ansible_check_mode"

- name: Keys - configure kubeadm for joins and upgrades
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Add the flag to the kubeadm-config ConfigMap
      kubeops.cluster.node_step: {function: "encryption/encrypt_secrets.py:carry_out", options: {stage: record}}
      run_once: true
      when: "'record' in __encrypt_secrets.stages and not ansible_check_mode"

- name: Keys - let every API server write with the new key
  hosts: control_plane
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Put the key first and restart the API server
      kubeops.cluster.node_step: {function: "encryption/encrypt_secrets.py:carry_out", options: {stage: switch}}
      when: "'switch' in __encrypt_secrets.stages and not ansible_check_mode"

- name: Secrets - encrypt all with the new key
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Rewrite the Secrets
      kubeops.cluster.node_step: {function: "encryption/encrypt_secrets.py:carry_out", options: {stage: rewrite}}
      run_once: true
      when: "'rewrite' in __encrypt_secrets.stages and not ansible_check_mode"

- name: Secrets - remove the unencrypted revisions from etcd's files
  hosts: "{{ groups | kubeops.cluster.etcd_group }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Compact, defragment, and rotate the write-ahead log
      kubeops.cluster.node_step:
        function: encryption/clear_text.py:scrub
        options: {rotate: "{{ __encrypt_secrets.rotate }}"}
      when: "'scrub' in __encrypt_secrets.stages and not ansible_check_mode"

- name: Keys - remove old ones that nothing needs
  hosts: control_plane
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Remove old keys and restart the API server
      kubeops.cluster.node_step: {function: "encryption/encrypt_secrets.py:carry_out", options: {stage: remove}}
      when: "'remove' in __encrypt_secrets.stages and not ansible_check_mode"

- name: Verify - read every Secret in etcd
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the key of every Secret, and find snapshots that need old keys
      kubeops.cluster.node_step:
        function: encryption/encrypt_secrets.py:verify
        inputs: {stages: "{{ __encrypt_secrets.stages }}"}
      register: __encrypt_secrets_result
      run_once: true

    - name: Result - show the keys
      ansible.builtin.debug:
        msg: "{{ __encrypt_secrets_result.lines }}"
      run_once: true

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml

- name: Backup
  ansible.builtin.import_playbook: common/backup.yml

- name: Report - say where unencrypted Secrets remain
  hosts: control_plane
  gather_facts: false
  tasks:
    - name: Result - name the older backups and copies
      ansible.builtin.debug:
        msg: "{{ __encrypt_secrets_result.clear_text }}"
      run_once: true
