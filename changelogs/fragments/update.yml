# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Migrations of a running cluster, upgrades from Kubernetes 1.29 on, GPUs and sandbox runtimes, and a diagnosis that
  tests the network with pods. Read the porting guide below before you update.
breaking_changes:
  - >-
    AWX - build the execution environment again, and run ``configure_awx``.
  - >-
    Backups - if you use the timer, run ``backup_etcd -e etcd_backup_timer=present``. This updates it, and installs it
    on control plane nodes that joined later.
  - >-
    Create and sign approved plans again after the update.
  - >-
    If hosts were set up before 1.2.0, run ``create_cluster`` once. They get the systemd drop-ins for a start after a
    power cut. Read its dry run first.
  - >-
    Diagnoses, repairs, starts and restores now create test pods. ``cluster_verify_depth=quick`` turns this off.
  - >-
    Maintenance stops if a node does not offer its extended resources again. Exempt those whose counts vary with the
    Node annotation ``kubeops.io/ignored-resources``.
  - >-
    Shared settings that name one node's address (``variables.one_node``) are refused, and so are new overrides that the
    container runtime rejects or ignores.
  - >-
    After a refused plan, a ``rescue`` in your own playbook must read the plan from ``plan_upgrade_result``.
minor_changes:
  - >-
    Documentation - the manual is shorter. ``docs/before_production.md`` sets up off-site backups, a restore drill,
    renewal, alerts and approvers, and ``docs/rules.md`` is an index of rule ids. Most pages of ``docs/details`` are
    now part of their guides.
