# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - restore_etcd, rescue_etcd, rebuild_cluster - replace CiliumEndpoints that have an old address of their pod.
  - restore_etcd - keep a working Cilium if the snapshot has another version or API address.
  - restore_etcd - point a restored Cilium without kube-proxy to the current endpoint.
  - restore_etcd - refuse to bring back a Cilium that exits on the nodes' kernel.
