# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install metrics-server and the DNS autoscaler
  hosts: control_plane
  gather_facts: false
  roles:
    - role: kubeops.cluster.addons
      kubeops_extra_addons: [metrics-server, dns-autoscaler]
