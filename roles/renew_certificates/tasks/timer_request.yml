# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the timer settings
  kubeops.cluster.role_plan: {function: "certificates/renewal_timer.py:request"}
  register: __renew_certificates_timer
