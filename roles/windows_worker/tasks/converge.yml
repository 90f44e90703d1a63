# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Plan the changes
  kubeops.cluster.role_plan:
    function: windows/windows_worker.py:plan_stages
    per_host:
      reconfigured: __control_plane_settings
  register: __windows_worker
  changed_when: ansible_check_mode and __windows_worker.plan | length > 0

# Included, not imported: only clusters with Windows workers need the collection ansible.windows.
- name: Apply the changes
  ansible.builtin.include_tasks: apply.yml
  vars:
    ansible_become: "{{ __windows_worker_become }}"
  when:
    - __windows_worker.plan | length > 0
    - not ansible_check_mode
