# SPDX-License-Identifier: GPL-3.0-or-later
---
renew_certificates_select: due
renew_certificates_names: []
renew_certificates_before: 30d
renew_certificates_valid_for: 365d
renew_certificates_max_outage: 5.0
renew_certificates_api_required: true
renew_certificates_restore: ""
renew_certificates_kubeconfigs: []
renew_certificates_timer: present
renew_certificates_timer_interval: 12h
renew_certificates_kubeconfig_dest: "{{ control_plane_kubeconfig_dest | default(lookup('kubeops.cluster.output_path', 'kubeconfig')) }}"
