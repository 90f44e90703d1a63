# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Restore the newest backup on a spare host, and measure how long that takes
    description:
      - Creates a new control plane from the cluster's binaries on a host outside the cluster, restores the newest
        snapshot there, and reads all objects. Then removes everything.
      - The new control plane has its own certificates and no network, so it neither starts pods nor reaches the
        cluster. The host needs Linux with systemd, Python and iproute2, but no Kubernetes packages or container
        runtime.
      - Refused in production (C(kubeops_environment)).
    author: kubeops.cluster contributors
    options:
      drill_restore_host:
        type: str
        default: ""
        description: An inventory host that is in none of the cluster's groups. Empty means C(node).
      kubeops_cluster_name:
        type: str
        description: Name of the cluster whose newest snapshot is restored.
      drill_restore_directory:
        type: str
        default: ""
        description: >-
          Directory on the controller with the snapshots. By default, the one that C(backup_etcd) copies them to.
      kubeops_snapshot:
        type: str
        description: A file on the controller, or V(newest), V(before:TIME) or a name on the backup targets.
      kubeops_backup_key:
        type: str
        description: File on the controller that decrypts an encrypted snapshot, see M(kubeops.cluster.etcd_restore).
      kubeops_encryption_config:
        type: str
        description: >-
          File on the controller with the key of C(kubeops_encryption_at_rest), as saved from a control plane. Empty means
          the one in a complete backup.
      drill_restore_memory:
        type: int
        default: 2048
        description: Combined memory limit for etcd and the API server, in MiB. This much memory must be available.
      drill_restore_target:
        type: int
        default: 600
        description: Target in seconds for the API server to be ready with the restored data (RTO).
      drill_restore_age_target:
        type: int
        default: 86400
        description: Target in seconds for the age of the backup (RPO).
      drill_restore_fail:
        type: bool
        default: true
        description: Whether the run fails if a target is missed.
