# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Test an upgrade on a copy of the cluster's data
    description:
      - Copies an etcd snapshot, and the flags that the new kubeadm would generate, to a private directory on the first
        reachable control plane. There it starts the new etcd and API server without a network, reads all objects, and
        removes the copy.
      - Finds flags, feature gates and admission settings that the new version rejects, objects that it cannot read,
        etcd members that are too old to upgrade, and removed members that would reappear.
      - The cluster is not changed. The images and the kubeadm of the new version stay on that control plane, where the
        upgrade uses them.
      - A cluster that encrypts Secrets with a key management service (KMS) is refused, because the copy cannot read
        them.
    author: kubeops.cluster contributors
    options:
      kubeops_version:
        type: str
        # !unsafe, or Ansible would require kubeops_version even if this variable is set.
        description: Version to rehearse.
      kubeops_package_source:
        type: str
        choices: [repository, bundle, preinstalled]
        description: Source of binaries and images. C(preinstalled) is refused.
      kubeops_patches:
        type: str
        description: Directory of kubeadm patches, on the controller.
      rehearse_upgrade_memory:
        type: int
        default: 2048
        description: >-
          Combined memory limit for the copy's etcd and API server, in MiB. If the control plane has less available,
          nothing is started.
      rehearse_upgrade_fail:
        type: bool
        default: true
        description: Whether the run fails if the upgrade would fail.
