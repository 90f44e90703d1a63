# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    The new playbook ``encrypt_secrets`` enables encryption at rest on a live cluster and rotates its key. It verifies
    every Secret in etcd, and keeps old keys for the snapshots that need them.
  - >-
    ``build_bundle`` verifies Kubernetes' binaries and images with cosign, and warns if it cannot. ``kubeops_signatures``
    makes that a requirement, also for installs and upgrades.
minor_changes:
  - "A bundle can be signed with an SSH key (``bundle_signing_key``), and required to be (``kubeops_bundle_signers``)."
  - "Bundles support image references with a digest, and ``bundle_image_digests`` pins other images."
  - "With ``renew_certificates_timer: present``, control planes renew their certificates themselves, one at a time."
  - "``restore_etcd`` refuses a snapshot whose Secrets an API server could not decrypt."
  - "The encryption key of a new cluster has its creation time in its name, instead of the name ``key1``."
bugfixes:
  - >-
    ``create_cluster`` refuses an ``etcd.local.imageTag`` that would downgrade stacked etcd, skip a minor version, or
    upgrade from a patch release that is too old. It pulls the new image before it stops a member.
  - "A control plane no longer joins without encryption at rest if the ``kubeadm-config`` ConfigMap has lost the flag."
