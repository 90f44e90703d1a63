# SPDX-License-Identifier: GPL-3.0-or-later
# playbook_contacts: the groups whose hosts the playbook connects to, if not all that it needs.
---
- name: Find hosts without SSH keep-alive
  kubeops.cluster.role_plan: {function: "nodes/connections.py:keepalive"}
  register: __ssh_keepalive
  run_once: true

# Without it, a task on a host that dies would hang for hours.
- name: Enable SSH keep-alive
  ansible.builtin.add_host:
    name: "{{ item.name }}"
    ansible_ssh_args: "{{ item.ansible_ssh_args | default(omit) }}"
    ansible_ssh_common_args: "{{ item.ansible_ssh_common_args | default(omit) }}"
    ansible_control_path_dir: "{{ item.ansible_control_path_dir | default(omit) }}"
  loop: "{{ __ssh_keepalive.hosts }}"
  loop_control:
    label: "{{ item.name }}"
  changed_when: false
