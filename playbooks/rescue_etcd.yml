# SPDX-License-Identifier: GPL-3.0-or-later
# Repairs etcd after a lost quorum: finds the newest data on all hosts, and restores every member from it.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.rescue_etcd -e kubeops_confirm=production
#
# If one member lost its disk or its data and the others have a quorum, replace only that member:
#
#   ansible-playbook -i inventory/ha kubeops.cluster.rescue_etcd -e kubeops_confirm=production -e node=cp3
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: rescue_etcd
    playbook_needs: [etcd, control_plane]

# The plan is the request: which member has the newest data is known only after some have been stopped.
- name: Plan - require approval
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  tags: always
  vars: &request
    # The member to replace, as a list. If it is empty, all are restored.
    __rescue_named: "{{ [member] if member is defined else query('kubeops.cluster.run_input', 'node') }}"
  tasks:
    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: rescue_etcd
        destructive: "{{ etcd_rescue_ignore | default([]) is truthy }}"
        changes:
          - stage: rescue_etcd
            host: cluster
            change: >-
              {{ 'replace the etcd member on ' ~ __rescue_named[0] if __rescue_named else 'restore every etcd member from the newest data'
              }}{{ ', and discard the data of ' ~ etcd_rescue_ignore | to_json if etcd_rescue_ignore | default([]) else '' }}
            reason: a rescue was requested
            seconds: 120
            drift: false
      run_once: true
      when: etcd_rescue_ignore | default([]) is truthy or kubeops_approval_scope | default('standard', true) != 'standard'

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

# A play for a host that is not in the inventory would be skipped without an error.
- name: Rescue - check the named member
  hosts: "{{ ['localhost'] if __rescue_named and __rescue_named[0] not in groups['all'] else [] }}"
  vars: *request
  connection: local
  gather_facts: false
  tasks:
    - name: Refuse a member that is not in the inventory
      ansible.builtin.fail:
        msg: >-
          There is no such member to rescue. Seen: node is {{ __rescue_named[0] | to_json }}, which is not in the inventory.
          Fix: name one of {{ groups[groups | kubeops.cluster.etcd_group] | default([]) | join(', ') }} with -e node=HOST.

- name: Rescue - replace the named member
  hosts: "{{ __rescue_named }}"
  vars: *request
  gather_facts: false
  roles:
    - kubeops.cluster.etcd_rescue

- name: Rescue - find the newest data, and restore every member from it
  hosts: "{{ [] if __rescue_named else groups['etcd'] | default([]) + groups['control_plane'] | default([]) }}"
  vars: *request
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Save the newest data from running members and from disks
      ansible.builtin.include_role:
        name: kubeops.cluster.etcd_rescue
        tasks_from: survivor.yml

    # Hosts save their data one at a time, so the newest data need not be in the newest file.
    - name: Restore every member from that snapshot
      ansible.builtin.include_role:
        name: kubeops.cluster.etcd_restore
      vars:
        __etcd_restore_requested: "{{ __etcd_rescue_snapshot }}"
        __etcd_restore_older: true
      when: __etcd_rescue_snapshot is defined

    - name: Replace the snapshots from disks with a complete backup
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_rescue, tasks_from: replace_salvaged}
      when: __etcd_rescue_choice.from_disks | default(false)

- name: Rescue - find stale nodes and phantom pods
  hosts: "{{ [] if __rescue_named else groups['control_plane'] | default([]) + groups['workers'] | default([]) }}"
  vars: *request
  gather_facts: false
  roles:
    - role: kubeops.cluster.etcd_aftermath
      when: not ansible_check_mode

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
