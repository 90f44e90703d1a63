# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Validate the timer settings
  # Decides on the controller: certificates/renewal_timer.py:request
  kubeops.cluster.role_plan: {role: renewal_timer}
  register: __renew_certificates_timer
