# SPDX-License-Identifier: GPL-3.0-or-later
---
bugfixes:
  - encrypt_secrets - no longer refuses clusters of Kubernetes 1.29 and 1.30 (``encryption_layout``).
  - create_cluster - on Kubernetes 1.29, a changed setting no longer fails with "the node still differs" if
    ``kubeadm-config`` lacks ``authorization-mode``.
  - upgrade_cluster - repeats ``kubeadm upgrade apply`` for two minutes if only its test Job is too slow, as it is soon
    after a restart of the only API server.
  - node_prep - installs ``conntrack`` on new nodes that get Kubernetes 1.31 or older from a bundle. kubeadm refused to
    join without it.
  - On Kubernetes 1.29, the maintenance of a control plane node no longer waits for a ValidatingAdmissionPolicy that
    this version cannot have. Its warning names the cause.
