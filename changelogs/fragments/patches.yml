# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    ``check_cluster`` warns if the repository or the bundle has a newer patch release of Kubernetes, which fails the run
    by default. Run the ``upgrade_cluster`` command that it prints.
minor_changes:
  - >-
    ``check_cluster`` ends with a table of what must be patched: Kubernetes, etcd, CoreDNS, the container runtime, the
    pod network, the built-in add-ons and the operating system. Its JSON file has the rows in ``patches``.
  - >-
    ``kubeops_version`` may be a minor version, such as ``"1.37"``. A new cluster and an upgrade then get the newest
    patch release of the repository or the bundle. All other runs use the release that the cluster runs.
bugfixes:
  - >-
    ``patch_nodes`` no longer says "Nothing to do" if a node has no package source, or if its package lists cannot be
    refreshed. It says that the result is unknown. With apt, its plan no longer changes the node's package lists.
