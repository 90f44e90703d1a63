# SPDX-License-Identifier: GPL-3.0-or-later
# Does nothing if the kubelets have self-signed certificates.
---
- name: Approve kubelet serving certificate requests
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - kubeops.cluster.kubelet_serving
