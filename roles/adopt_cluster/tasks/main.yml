# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Require a directory for the inventory
  ansible.builtin.fail:
    msg: "adopt_cluster_dest is empty. Fix: set it to a new directory, such as -e adopt_cluster_dest=inventory/prod."
  when: adopt_cluster_dest is falsy
  run_once: true

- name: Check whether tasks run as root
  ansible.builtin.command: id -u
  register: __adopt_cluster_user
  changed_when: false
  check_mode: false
  when: adopt_cluster_source == 'cluster'

- name: Write the inventory
  kubeops.cluster.cluster_inventory:
    dest: "{{ adopt_cluster_dest }}"
    source: "{{ adopt_cluster_source }}"
  # Only root can read admin.conf. This saves the user from passing --become.
  become: "{{ omit if __adopt_cluster_user.stdout | default('0') == '0' else true }}"
  run_once: true
  register: __adopt_cluster_result

- name: Result - show the next step
  ansible.builtin.debug:
    msg: >-
      See what would change: ansible-playbook -i {{ __adopt_cluster_result.dest }}
      kubeops.cluster.{{ __adopt_cluster_result.next }} --check --diff
  run_once: true
