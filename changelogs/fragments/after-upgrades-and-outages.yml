# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - rehearse_upgrade - a pinned stacked etcd below kubeadm's minimum for an external etcd is a warning. The rehearsal
    said that the upgrade would fail, although it works.
  - repair_cluster no longer takes the binaries of an upgrade from a bundle for damaged ones, which made it fail.
  - upgrade_cluster - a control plane node accepts pods as soon as it is uncordoned. After a new minor version had
    restarted its API server, its kubelet could ignore them for a minute, while the next node was drained.
  - restore_etcd, rescue_etcd and start_cluster no longer fail their test with pods while a kubelet still waits to
    reconnect to the API.
  - repair_cluster - after it has brought the API back, it waits until kubelets, kube-proxy and CoreDNS have reconnected.
    It reported them as faults with an unknown cause.
  - rebuild_cluster no longer fails its verification while kube-proxy on a worker still waits to reconnect to the API.
