# SPDX-License-Identifier: GPL-3.0-or-later
# Takes a snapshot of etcd, verifies it, copies it to other places, and removes old ones.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.backup_etcd -e etcd_backup_controller_directory=~/backups/production
#
# A host that does not answer makes the run fail, also where another one took the snapshot. To accept that, and have the
# host named at the end: -e backup_etcd_accept_unreachable=true
#
# Also for one run: etcd_backup_schedule, etcd_backup_prove.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: ["{{ groups | kubeops.cluster.etcd_group }}"]

- name: Backup - a verified snapshot of etcd
  hosts: "{{ groups | kubeops.cluster.etcd_group }}"
  gather_facts: false
  pre_tasks:
    - name: See who answers
      ansible.builtin.ping:
      register: __backup_etcd_answer
      ignore_unreachable: true
      when: backup_etcd_accept_unreachable | default(false) | bool

    - name: Go on without those that do not
      ansible.builtin.meta: end_host
      when: __backup_etcd_answer.unreachable | default(false)
  roles:
    - kubeops.cluster.etcd_backup
  post_tasks:
    - name: Name hosts that did not answer
      ansible.builtin.debug:
        msg: "Did not answer, and took no part: {{ ansible_play_hosts_all | reject('in', ansible_play_hosts) | join(', ') }}"
      run_once: true
      when: ansible_play_hosts_all | reject('in', ansible_play_hosts) | list | length > 0
