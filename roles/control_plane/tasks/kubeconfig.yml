# SPDX-License-Identifier: GPL-3.0-or-later
# A separate file, because the kubeconfig may be requested when nothing else has to change.
---
- name: Save the admin kubeconfig
  kubeops.cluster.kubeconfig:
    dest: "{{ control_plane_kubeconfig_dest }}"
  when: control_plane_kubeconfig_dest is truthy
  run_once: true
