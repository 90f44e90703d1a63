# SPDX-License-Identifier: GPL-3.0-or-later
---
kubelet_serving_enabled: "{{ kubeops_kubelet_serving_certificates | default(true) }}"
kubelet_serving_extra_names: {}
kubelet_serving_timeout: 60.0
