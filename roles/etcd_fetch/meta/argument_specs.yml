# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Download an etcd snapshot from the backup targets
    version_added: 1.2.0
    description:
      - Runs on the controller, and contacts no node. Compares the download with its manifest, and does not decrypt it.
      - C(etcd_fetch_result.path) is the file on the controller. Its manifest is next to it.
      - Also downloads in check mode, so that a dry run can verify the snapshot.
    author: kubeops.cluster contributors
    options:
      etcd_fetch_snapshot:
        type: str
        default: newest
        description: >-
          V(newest), V(before:2026-11-21T10:00Z) for the newest one before that time, or a snapshot's file name. A time
          without a zone is in UTC. The path of a file on the controller needs no download.
      etcd_fetch_cluster_name:
        type: str
        default: "{{ etcd_backup_cluster_name | default(kubeops_cluster_name | default('kubernetes')) }}"
        description: The cluster whose snapshots are wanted.
      etcd_fetch_targets:
        type: list
        elements: dict
        default: []
        description: >-
          Targets to use instead of C(etcd_backup_targets), if the controller needs other credentials or addresses
          than the nodes.
      etcd_fetch_key_file:
        type: str
        default: ""
        description: Private key on the controller, which replaces the C(key_file) of SSH targets.
      etcd_fetch_ca_file:
        type: str
        default: ""
        description: CA certificates on the controller, which replace the C(ca_file) of S3 targets that have one.
      etcd_fetch_directory:
        type: str
        default: ""
        description: >-
          Directory on the controller in which downloads are kept and reused, with mode 0600. If empty, a download is
          removed when the run ends.
