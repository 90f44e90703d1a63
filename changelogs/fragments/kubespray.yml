# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Nodes that join a running cluster have the taint ``kubeops.io/unverified`` until they pass the verification. With
    ``kubeops_cni=none``, the run waits for their pod network and fails if it does not start. To join nodes without the
    taint, set ``cluster_verify_depth=quick``.
