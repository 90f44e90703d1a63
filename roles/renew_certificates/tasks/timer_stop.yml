# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check which units are installed
  ansible.builtin.stat:
    path: "{{ item }}"
  loop: "{{ __renew_certificates_timer.units }}"
  register: __renew_certificates_units

- name: Stop and disable them
  ansible.builtin.systemd_service:
    name: "{{ item | basename }}"
    state: stopped
    enabled: false
  loop: "{{ __renew_certificates_units.results | selectattr('stat.exists') | map(attribute='item') | list }}"
