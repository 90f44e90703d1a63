# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - diagnose_cluster - each cause ends in a command that can be pasted. Where the repair needs a decision, it says what it
    risks and how to undo it. The JSON file has the new keys ``commands``, ``inspect``, ``risk`` and ``undo``.
  - diagnose_cluster - finds admission webhooks that block pods or Leases, unavailable aggregated APIs, deleted manifests,
    Nodes and add-on objects, the largest files on a full disk, and what fills etcd.
  - create_cluster - regenerates static pod manifests that are invalid or were deleted, also without an API server. If the
    node has stopped working, this needs ``kubeops_on_partial=resume``.
bugfixes:
  - create_cluster - recreates deleted objects of kubeadm's CoreDNS and kube-proxy. A deleted Deployment or DaemonSet is
    recreated only if ``kubeops_addons`` is set and lists its add-on.
  - create_cluster - no longer records CoreDNS as uninstalled after its ConfigMap was deleted.
  - diagnose_cluster - no longer advises to reset a worker whose Node object was deleted.
  - rescue_etcd - a member whose node had booted since it broke never started again.
