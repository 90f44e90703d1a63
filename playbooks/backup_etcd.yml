# SPDX-License-Identifier: GPL-3.0-or-later
# Takes a complete backup, tests it, sends encrypted copies to the backup targets, and prunes old backups.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.backup_etcd -e etcd_backup_controller_directory=~/backups/production
#
# An unreachable host fails the run, even if another host took the snapshot. To only list such hosts at the end: -e
# backup_etcd_accept_unreachable=true
#
# Other variables for a single run: etcd_backup_schedule, etcd_backup_prove.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: backup_etcd
    playbook_needs: ["{{ groups | kubeops.cluster.etcd_group }}"]

- name: Backup - take and verify an etcd snapshot
  hosts: "{{ groups | kubeops.cluster.etcd_group }}"
  gather_facts: false
  vars: {__etcd_backup_timer_on_request: true}
  pre_tasks:
    - name: Check which hosts are reachable
      ansible.builtin.ping:
      register: __backup_etcd_answer
      ignore_unreachable: true
      when: backup_etcd_accept_unreachable | default(false) | bool

    - name: Skip unreachable hosts
      ansible.builtin.meta: end_host
      when: __backup_etcd_answer.unreachable | default(false)
  roles:
    - kubeops.cluster.etcd_backup
  post_tasks:
    - name: List the unreachable hosts
      ansible.builtin.debug:
        msg: "WARNING: Unreachable hosts that were skipped: {{ ansible_play_hosts_all | reject('in', ansible_play_hosts) | join(', ') }}"
      run_once: true
      when: ansible_play_hosts_all | reject('in', ansible_play_hosts) | list | length > 0

# Last, because a refused change must not prevent the backup.
- name: Backup - update the service that stores the keys in an external etcd
  hosts: "{{ ['control_plane'] | kubeops.cluster.group_pattern(groups) if groups['etcd'] | default([]) else [] }}"
  gather_facts: false
  vars: {__etcd_backup_timer_on_request: true}
  tasks:
    - name: Skip hosts of etcd, and runs that leave the timer alone
      ansible.builtin.meta: end_host
      when: "'etcd' in group_names or etcd_backup_timer | default('unchanged') == 'unchanged'"

    - name: Check which hosts are reachable
      ansible.builtin.ping:
      register: __backup_etcd_answer
      ignore_unreachable: "{{ backup_etcd_accept_unreachable | default(false) | bool }}"

    - name: Update the service
      ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: timer}
      when: not __backup_etcd_answer.unreachable | default(false)
