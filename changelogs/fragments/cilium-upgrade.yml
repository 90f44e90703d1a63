# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    A running Cilium keeps its version until you set ``version`` in ``kubeops_cilium``. Set it before you use a bundle
    with another version. New clusters get Cilium 1.20.6.
minor_changes:
  - >-
    ``adopt_cluster`` writes the version and the values of a Cilium from Helm, Cilium's CLI or Kubespray, and
    ``create_cluster`` manages it without a restart.
  - Published versions of Cilium's chart need no ``sha256``.
bugfixes:
  - >-
    An upgrade of Cilium runs its pre-flight check, sets ``upgradeCompatibility``, and tests a Service on each node. A
    change of its IPAM mode is refused.
  - >-
    ``patch_nodes`` and other rolling updates refuse to boot a kernel on which the running Cilium exits. The upgrade
    plan no longer advises such releases of Cilium.
  - >-
    With Cilium and without kube-proxy, pods in gVisor and Kata reach Services. In such a cluster, the next
    ``create_cluster`` restarts the agents, one node at a time.
