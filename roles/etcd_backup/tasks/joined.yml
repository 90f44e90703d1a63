# SPDX-License-Identifier: GPL-3.0-or-later
# For a control plane node that has joined. Without its own timer, backups would stop when the last old node leaves.
---
- name: Look for scheduled backups on the other control plane nodes
  ansible.builtin.stat:
    path: "{{ __etcd_backup_inherited.unit }}"
  delegate_to: "{{ item }}"
  loop: "{{ __etcd_backup_inherited.peers + [inventory_hostname] }}"
  register: __etcd_backup_units
  ignore_unreachable: true

- name: Schedule backups as on the other nodes
  when: __etcd_backup_scheduled | reject('eq', inventory_hostname) | list | length > 0
  vars:
    __etcd_backup_scheduled: >-
      {{ __etcd_backup_units.results | selectattr('stat', 'defined') | selectattr('stat.exists') | map(attribute='item') | list }}
    __etcd_backup_name: "{{ __etcd_backup_inherited.unit | basename }}"
  block:
    # Only then are the settings known to be in the inventory. The defaults would neither encrypt nor upload.
    - name: Install the timer that the inventory asks for
      when: etcd_backup_timer == 'present'
      block:
        - name: Validate the backup settings
          kubeops.cluster.role_plan: {function: "etcd/etcd_backup.py:refuse"}

        - name: Install the timer
          ansible.builtin.include_tasks: timer.yml
          when: not ansible_check_mode

        - name: Report the timer
          ansible.builtin.debug:
            msg: >-
              {{ inventory_hostname }} gets {{ __etcd_backup_name }}, like the other control plane nodes. If backups need
              files on the node, such as an SSH key or a passphrase, copy them there.

    - name: Warn that the node has no scheduled backups
      ansible.builtin.debug:
        msg: >-
          WARNING: other control plane nodes have {{ __etcd_backup_name }}, but {{ inventory_hostname }} does not,
          because the inventory lacks etcd_backup_timer: present. Fix: add that and your other backup settings to the
          inventory, and run {{ __etcd_backup_inherited.command }}
      when: etcd_backup_timer == 'unchanged' and inventory_hostname not in __etcd_backup_scheduled
  # The node has joined, and must still be verified.
  rescue:
    - name: Warn that the timer could not be installed
      ansible.builtin.debug:
        msg: >-
          WARNING: {{ __etcd_backup_name }} could not be installed on {{ inventory_hostname }}. Fix: correct the error
          above, and run {{ __etcd_backup_inherited.command }}
