# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Local load balancers
  hosts: "{{ ['control_plane'] | kubeops.cluster.hosts_due + ['workers'] | kubeops.cluster.hosts_due('local') }}"
  gather_facts: false
  roles:
    - kubeops.cluster.load_balancer
