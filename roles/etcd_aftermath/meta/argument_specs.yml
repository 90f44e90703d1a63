# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Make the cluster consistent with its machines after an etcd restore
    description:
      - Run it on all nodes after a restore or a rescue. Waits until the kubelets renew their leases and the nodes are
        Ready. The Ready condition alone does not count, because it may be as old as the snapshot. Nodes in the
        C(windows_workers) group need not be in the play; with C(--limit) they are not waited for.
      - Updates the restored CAs, endpoint, version, settings and Node objects to those of the machines, and waits until
        DNS and Services work.
      - Reports stale nodes, which are in the restored data but not in the inventory, and phantom pods, which a node
        runs but the API does not know. Removes them with O(etcd_aftermath_clear).
    author: kubeops.cluster contributors
    options:
      etcd_aftermath_clear:
        type: bool
        default: false
        description: Whether stale Node objects are deleted and phantom pods stopped and removed.
      etcd_aftermath_timeout:
        type: int
        default: 180
        description: Seconds to wait for the kubelets, for the nodes to be Ready, and for DNS and Services.
