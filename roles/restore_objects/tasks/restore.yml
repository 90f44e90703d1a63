# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Compare the objects with the cluster
  kubeops.cluster.snapshot_objects:
    state: restored
    snapshot: "{{ __restore_objects.snapshot }}"
    matches: "{{ __restore_objects_queried.matches | default('') | string }}"
    overwrite: "{{ restore_objects_overwrite }}"
  register: restore_objects_result
  changed_when: ansible_check_mode and restore_objects_result.changed
  check_mode: true

- name: Show the differences
  kubeops.cluster.role_plan:
    function: objects/restore_objects.py:differences
    inputs: {planned: "{{ restore_objects_result }}", source: "{{ __restore_objects_source }}"}

- name: Plan the changes
  kubeops.cluster.role_plan:
    function: objects/restore_objects.py:changes
    inputs: {planned: "{{ restore_objects_result }}", source: "{{ __restore_objects_source }}"}
  register: __restore_objects_plan

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: restore_objects
    changes: "{{ __restore_objects_plan.changes }}"
    destructive: "{{ 'replace' in restore_objects_result.summary.actions and not restore_objects_dest }}"

- name: Carry out the plan
  when: __restore_objects_plan.changes | length > 0 and not ansible_check_mode
  block:
    - name: Export the objects
      kubeops.cluster.node_step:
        function: objects/restore_objects.py:exported
        options:
          snapshot: "{{ __restore_objects.snapshot }}"
          matches: "{{ __restore_objects_queried.matches | default('') | string }}"
          overwrite: "{{ restore_objects_overwrite }}"
          expect_digest: "{{ restore_objects_result.digest }}"
      register: __restore_objects_exported
      when: restore_objects_dest is truthy

    - name: Restore the objects
      kubeops.cluster.snapshot_objects:
        state: restored
        snapshot: "{{ __restore_objects.snapshot }}"
        matches: "{{ __restore_objects_queried.matches | default('') | string }}"
        overwrite: "{{ restore_objects_overwrite }}"
        expect_digest: "{{ restore_objects_result.digest }}"
        timeout: "{{ restore_objects_timeout }}"
      register: __restore_objects_restored
      when: restore_objects_dest is falsy

- name: Result - count the restored or exported objects
  kubeops.cluster.role_plan:
    function: objects/restore_objects.py:outcome
    inputs:
      planned: "{{ restore_objects_result }}"
      done: "{{ __restore_objects_exported if restore_objects_dest else __restore_objects_restored }}"
  when: not ansible_check_mode
