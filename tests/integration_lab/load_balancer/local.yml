# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Local load balancers
  hosts: >-
    {{ ['control_plane'] | kubeops.cluster.hosts_due('if_host_changes')
       + ['workers'] | kubeops.cluster.hosts_due('with_local_load_balancer') }}
  gather_facts: false
  roles:
    - kubeops.cluster.load_balancer
