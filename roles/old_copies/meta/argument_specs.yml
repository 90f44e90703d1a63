# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Remove old copies of replaced files, keys and etcd data
    description:
      - This collection keeps backup copies of what it replaces on a node, in C(/var/lib/kubeops/backups) and next to
        etcd's data directory.
      - These copies contain old CA keys and passwords. See M(kubeops.cluster.old_copies) for what is always kept.
    author: kubeops.cluster contributors
    options:
      old_copies_days:
        type: int
        default: 90
        description: >-
          Copies that are older than this many days are removed.
      old_copies_keep_newest:
        type: bool
        default: false
        description: >-
          Whether to keep the newest copy of every file, and of etcd's data, whatever its age.
      old_copies_etcd_data_dirs:
        type: list
        elements: path
        description: etcd data directories. Defaults to C(etcd_data_dir), or else C(/var/lib/etcd).
