# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Kubespray - ``take_over_cluster`` accepts ``kube_reserved``, ``system_reserved``, ``kubelet_systemd_hardening`` and
    ``kubelet_systemd_wants_dependencies``. New nodes get the same settings.
  - Kubespray - a take-over keeps the reserved resources of control plane nodes that differ from those of the workers.
  - Nodes - they can join a cluster that hides ``cluster-info`` from anonymous clients, such as one with Kubespray's
    ``remove_anonymous_access``.
bugfixes:
  - Upgrades - anonymous access to ``cluster-info`` came back in clusters that had removed it.
