# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Defragment etcd members of which a third is free
  hosts: control_plane
  gather_facts: false
  roles:
    - role: kubeops.cluster.maintain_etcd
      maintain_etcd_free_share: 0.33
