# SPDX-License-Identifier: GPL-3.0-or-later
---
__cluster_plan_roles:
  - node_prep
  - container_runtime
  - kubernetes_packages
  - etcd
  - load_balancer
  - control_plane
  - worker
  - windows_worker
  - cni
  - kubelet_serving
  - cluster_verify
  - renew_certificates
  - check_certificates
  - etcd_backup
  - old_copies
