# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - maintenance of control plane nodes - load balancers are updated in parallel, and the API server leaves the Service
    ``kubernetes`` while their requests finish.
  - maintenance of control plane nodes - a component that restarts again within ten minutes does not wait for the
    kubelet's back-off.
  - rotate_ca - a node's controller manager and scheduler restart at the same time, and the new CAs are copied with
    one call for each node.
