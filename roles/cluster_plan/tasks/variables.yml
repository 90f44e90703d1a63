# SPDX-License-Identifier: GPL-3.0-or-later
---
# Not import_role: each import adds a step for every host, and private_role_vars in ansible.cfg hides its variables.
- name: Load the variables of the roles
  ansible.builtin.include_role:
    name: "kubeops.cluster.{{ item }}"
    tasks_from: variables
    public: true
  loop: "{{ __cluster_plan_roles }}"
  run_once: true
