# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - >-
    kubeadm_join - a control plane node joins with ``timeouts.controlPlaneComponentHealthCheck`` of
    ``InitConfiguration``. The next run no longer restarts its components for another startup probe.
  - >-
    coredns_spread - wait until the replicas are scheduled, check where an evicted replica lands, and ignore nodes that
    CoreDNS cannot run on. A second run of ``create_cluster`` no longer moves a replica.
  - check_cluster - without ``kubeops_version`` in the inventory, use the version that the control planes run.
  - kubeadm_join - the warning about join credentials that could not be revoked is now shown with ansible-core 2.21.
  - >-
    container_runtime - on a busy node where ``containerd --version`` timed out, the role wrote the configuration of
    containerd 1.x and restarted the runtime. It now waits longer, and refuses if there is still no answer.
