# SPDX-License-Identifier: GPL-3.0-or-later
---
kubelet_client_server: "{{ 'https://' ~ kubeops_endpoint if kubeops_endpoint | default('') else '' }}"
kubelet_client_renew_before: 1d,5%
kubelet_client_serving_renew_before: 30d,10%
kubelet_client_valid_for: 365d
kubelet_client_wait_ready: true
kubelet_client_timeout: 120.0
