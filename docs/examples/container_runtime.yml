# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install containerd and pull images through a mirror
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.container_runtime
      kubeops_registry_mirrors:
        docker.io: [https://mirror.example.com]
