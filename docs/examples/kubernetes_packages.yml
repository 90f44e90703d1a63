# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Install containerd, then kubeadm, kubelet and kubectl
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - kubeops.cluster.container_runtime
    - role: kubeops.cluster.kubernetes_packages
      kubernetes_packages_version: 1.37.4
