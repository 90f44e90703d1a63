# SPDX-License-Identifier: GPL-3.0-or-later
# Not part of main.yml, which recover_certificates runs with other settings.
---
- name: Validate the timer settings
  ansible.builtin.import_tasks: timer_request.yml

- name: Variables of check_certificates, for the metrics
  ansible.builtin.include_role: {name: kubeops.cluster.check_certificates, tasks_from: variables, public: true}
  when: check_certificates_metric_directory | default('', true) | length > 0

- name: Stop the timer and the approval of CSRs
  ansible.builtin.include_tasks: timer_stop.yml
  when: renew_certificates_timer == 'absent'

- name: Write or remove the timer's program, units and settings
  kubeops.cluster.managed_files:
    files: "{{ __renew_certificates_options.files }}"
    program: "{{ __renew_certificates_options.program | default(omit) }}"
    services: "{{ __renew_certificates_options.services | default(omit) }}"
  vars:
    __renew_certificates_options: >-
      {{ lookup('kubeops.cluster.module_options', 'certificates/renewal_timer.py:timer', with_program=true) }}
  register: __renew_certificates_timer_files
  when: __renew_certificates_options | length > 0
