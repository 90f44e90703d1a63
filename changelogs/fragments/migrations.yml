# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    migrate_cluster - new playbook that changes a running cluster's pod network (flannel or ``bridge`` to Calico,
    ``bridge`` to flannel), its pod subnet and the size of the nodes' pod CIDRs. It also moves nodes from Docker Engine
    or CRI-O to containerd, from ``cgroupfs`` to ``systemd``, and from cgroup v1 to v2. It can stop between nodes, and
    go back until the last one. See ``docs/migrations.md``.
minor_changes:
  - >-
    preflight - refuses a node whose cgroup version differs from the new variable ``kubeops_cgroup_version``.
  - >-
    create_cluster, migrate_cluster - ``kubeops_extra_service_subnets`` gives a cluster of Kubernetes 1.33 or newer more
    Service addresses, without a drain. ServiceCIDR objects that a cluster already has are kept, and trusted by the
    firewall rules.
  - >-
    plan_upgrade - the plan prints the inventory line and the ``migrate_cluster`` command for cgroup v1, Docker Engine,
    an outdated CRI-O and, in the new warning ``gate.cgroup_driver``, cgroupfs.
  - >-
    While a migration is unfinished, checks and the diagnosis name it instead of reporting drift. Backups, the
    maintenance of certificates and etcd, repairs, recovery, stop, start, resets and the removal of nodes work.
  - >-
    node_facts - the new section ``migration`` has what an unfinished migration has stored on the node.
  - >-
    restore_etcd, rebuild_cluster - a snapshot with another pod network or pod subnet than the machines, or from the
    middle of such a migration, is refused before any change. A restore keeps a newer cgroup driver and runtime socket.
bugfixes:
  - >-
    upgrade_cluster, patch_nodes - an invalid hook or maintenance window is printed once, not for each host.
