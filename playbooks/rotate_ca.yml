# SPDX-License-Identifier: GPL-3.0-or-later
# Replaces the CAs of the cluster, of etcd and of the front proxy, while the API stays up.
# With sa in rotate_ca_authorities, it replaces the service account key.
# Every stage reads its progress from the nodes, so an interrupted run can be repeated.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.rotate_ca --check -e rotate_ca_made_before=2026-11-21
#   ansible-playbook -i inventory/ha kubeops.cluster.rotate_ca -e rotate_ca_made_before=2026-11-21 -e kubeops_confirm=production
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane, workers]
    playbook_requires: [control_plane]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: CAs - show the stage of every node, and refuse if one would lose its connection
  hosts: "{{ ['control_plane', 'workers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  roles:
    - {role: kubeops.cluster.rotate_ca, rotate_ca_stage: observed}

- name: CAs - create the new ones
  hosts: control_plane
  gather_facts: false
  serial: [1, "100%"]  # the others copy them from the first
  any_errors_fatal: true
  tasks:
    - name: Stage made
      # The previous play has validated the arguments, which would otherwise be repeated for each batch.
      ansible.builtin.import_role: &stage {name: kubeops.cluster.rotate_ca, rolespec_validate: false}
      vars: {rotate_ca_stage: made}

- name: CAs - let every node trust both
  hosts: control_plane:workers
  gather_facts: false
  serial: &one_control_plane "{{ [1] * groups['control_plane'] | default([]) | length + ['25%'] }}"
  any_errors_fatal: true
  tasks:
    - name: Stage trusted
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: trusted}

- name: CAs - sign service account tokens with the new key
  hosts: control_plane
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Stage switched
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: switched}

- name: CAs - publish both for pods and joining nodes
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Stage published
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: published}

- name: CAs - sign with the new ones
  hosts: control_plane
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Stage signed
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: signed}

- name: CAs - check whether the cluster signs the kubelets' serving certificates
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Read settings that the inventory does not have
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: live_settings}
      vars: {__preflight_live_quiet: true}

- name: CAs - renew the kubelets' certificates
  hosts: control_plane:workers
  gather_facts: false
  serial: *one_control_plane
  any_errors_fatal: true
  tasks:
    - name: Stage moved
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: moved}

    - name: Approve serving certificates
      ansible.builtin.import_role: {name: kubeops.cluster.kubelet_serving}
      when: __rotate_ca_now.going

- name: CAs - remove the old ones from every node
  hosts: control_plane:workers
  gather_facts: false
  serial: *one_control_plane
  any_errors_fatal: true
  tasks:
    - name: Stage dropped
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: dropped}

- name: CAs - publish only the new ones
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Stage withdrawn
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: withdrawn}

- name: CAs - remove temporary files
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Stage finished
      ansible.builtin.import_role: *stage
      vars: {rotate_ca_stage: finished}

    - name: Result - name the stage that the rotation has reached
      ansible.builtin.debug:
        msg: >-
          {{ ('The rotation of ' ~ __rotate_ca_started.authorities | join(', ')
              ~ (' would run up to' if ansible_check_mode else ' has reached') ~ ' the stage '
              ~ rotate_ca_until | default('finished') ~ '.')
             if __rotate_ca_started.authorities else 'Nothing to do: no CA is due for rotation.' }}
      run_once: true

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml

- name: Backup
  ansible.builtin.import_playbook: common/backup.yml
