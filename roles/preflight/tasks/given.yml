# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the variables
  kubeops.cluster.preflight:
    phase: given
    ignore: "{{ preflight_ignore }}"
    end_of_life: "{{ preflight_end_of_life }}"
  run_once: true
  register: __preflight_given

- name: Read the cluster's values
  ansible.builtin.import_tasks: read_live.yml
