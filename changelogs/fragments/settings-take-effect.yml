# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Preflight refuses removed feature gates and flags, kubelet fields that contradict each other, and etcd timing flags
    that etcd rejects.
  - Preflight warns about a cluster-wide variable with another value on a worker, an ``evictionHard`` that drops the
    default thresholds, more pods than pod addresses, NodePorts that cover the cluster's own ports, Docker Hub under
    another name, and entries of ``kubeops_no_proxy`` without effect.
  - node_firewall - a warning names a deny rule of ufw that comes before the cluster's rules.
bugfixes:
  - A changed ``kubeops_cni`` no longer installs a second pod network by accident. To migrate, add ``network.second`` to
    ``preflight_ignore``.
