# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Check and plan the rebuild of a lost control plane
    version_added: 1.2.0
    description:
      - Verifies a backup and its keys, and refuses while any of the old control plane responds. It changes nothing.
      - The playbook C(rebuild_cluster) carries out the plan, with the other task files of this role.
    author: kubeops.cluster contributors
    options:
      kubeops_snapshot:
        type: str
        description: The backup. V(newest), V(before:TIME) or a file name on C(etcd_backup_targets), or a path on the
          controller.
      kubeops_backup_key:
        type: str
        description: File on the controller with the private age key of one of C(etcd_backup_recipients).
      rebuild_cluster_decryption_file:
        type: str
        default: ""
        description: File on the controller with the age key or openssl passphrase of an encrypted snapshot. Empty
          means C(kubeops_backup_key).
      rebuild_cluster_keys_archive:
        type: str
        default: ""
        description: For a backup without keys, a tar archive of C(/etc/kubernetes/pki) on the controller.
      kubeops_encryption_config:
        type: str
        description: For a backup without keys, the API server's EncryptionConfiguration on the controller.
      rebuild_cluster_without_hash:
        type: bool
        default: false
        description: Accept a file without a hash, such as a copy of C(member/snap/db).
      rebuild_cluster_reused_addresses:
        type: list
        elements: str
        default: []
        description: Addresses of the old control plane that unrelated machines have now. They are not probed.
      rebuild_cluster_retired_keys:
        type: bool
        default: false
        description: Accept a backup from before a rotation. Its keys and CAs become valid again.
