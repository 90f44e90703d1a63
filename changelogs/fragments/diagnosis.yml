# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - check_fleet - new playbook that checks all clusters of your kubeconfigs and lists the most urgent first, in the
    terminal, as HTML, as JSON and as metrics. It is tested only with kubeadm clusters.
  - repair_cluster - new playbook that restores the manifests, certificates, keys, configuration files, binaries and API
    objects that the diagnosis names as causes. It repairs files without an API server, and keeps what it replaces.
minor_changes:
  - diagnose_cluster - each cause ends in a command, with its risk and its undo if it needs a decision. The JSON file
    has the new keys ``commands``, ``inspect``, ``risk`` and ``undo``.
  - diagnose_cluster - compares a failing component's files with what they should be, and with healthy nodes. It also
    finds the firewall rule that blocks a port, lost pod routes, leaked pod addresses, a damaged containerd state, a
    removed or damaged etcd member, and what fills a disk or etcd.
  - diagnose_cluster - ``diagnose_cluster_archive`` saves the findings with logs, configuration and events of all nodes.
    Secrets that it recognizes are removed.
  - check_cluster, diagnose_cluster - test admission, scheduling, the start and deletion of pods, leader Leases, API
    groups, connections to kubelets and ServiceAccount tokens. They name failing webhooks and aggregated APIs, and
    missing or broken kubeadm objects and default RBAC roles.
  - create_cluster - regenerates invalid or deleted static pod manifests, also without an API server. If the node has
    stopped working, this needs ``kubeops_on_partial=resume``.
bugfixes:
  - diagnose_cluster - reads the nftables table ``inet filter``. It no longer reports one slow response, or components
    that are starting after a boot, and no longer advises a reset for a worker whose Node was deleted.
  - create_cluster - recreates deleted objects of CoreDNS and kube-proxy, and no longer takes a deleted Corefile for an
    uninstalled CoreDNS. A Deployment or DaemonSet is recreated only if ``kubeops_addons`` is set and lists it.
  - create_cluster - starts the stopped kubelet of a node that has joined.
  - diagnose_cluster - an application's Service without endpoints no longer hides failed network probes.
