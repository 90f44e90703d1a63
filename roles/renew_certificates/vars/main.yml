# SPDX-License-Identifier: GPL-3.0-or-later
---
__renew_certificates_left_out: "{{ groups['control_plane'] | default([]) | reject('in', ansible_play_hosts_all) | list }}"
# start_cluster overrides these. It cannot override the public variables if they are extra variables.
__renew_certificates_select: "{{ renew_certificates_select }}"
__renew_certificates_names: "{{ renew_certificates_names }}"
__renew_certificates_before: "{{ renew_certificates_before }}"
__renew_certificates_api_required: "{{ renew_certificates_api_required }}"
