# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Restore the newest backup on a spare host, and measure how long that takes
    description:
      - Makes a new control plane of the cluster's programs on a host outside of the cluster, restores the newest snapshot
        there, and reads all objects. Then removes everything.
      - The new control plane has certificates of its own and no network, so it neither starts pods nor reaches the cluster.
        The host needs Linux, systemd and Python, and no packages.
      - Refused in production (C(kubeops_environment)).
    author: kubeops.cluster contributors
    options:
      drill_restore_host:
        type: str
        default: ""
        description: Host of the inventory that is in none of the cluster's groups.
      drill_restore_cluster_name:
        type: str
        default: "{{ kubeops_cluster_name | default('kubernetes') }}"
        description: Name of the cluster whose newest snapshot is taken.
      drill_restore_directory:
        type: str
        default: ""
        description: >-
          Directory on the controller with the snapshots. By default, the one that C(backup_etcd) copies them to.
      drill_restore_snapshot:
        type: str
        default: ""
        description: A snapshot on the controller, instead of the newest.
      drill_restore_decryption_file:
        type: str
        default: ""
        description: File on the controller that decrypts an encrypted snapshot, see M(kubeops.cluster.etcd_restore).
      drill_restore_encryption_file:
        type: str
        default: ""
        description: >-
          File on the controller with the key of C(kubeops_encryption_at_rest), as saved from a control plane. Without it, the
          Secrets of such a cluster cannot be read.
      drill_restore_memory:
        type: int
        default: 2048
        description: MiB of memory that etcd and the API server may use together. As much must be available.
      drill_restore_target:
        type: int
        default: 600
        description: Seconds in which the API should answer with the data of the backup.
      drill_restore_age_target:
        type: int
        default: 86400
        description: Seconds that the data may be old.
      drill_restore_fail:
        type: bool
        default: true
        description: Whether the run fails if a target is missed.
