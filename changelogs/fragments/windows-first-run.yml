# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    verify_windows - new playbook that starts a pod on each Windows worker, tests the pod network, a Service and DNS
    from it, and prints a report.
  - >-
    preflight - check Windows workers like Linux nodes for their address, overlapping subnets, memory, disk pressure,
    duplicate UUIDs and MAC addresses, version, cluster, ports, preinstalled binaries and TCP connectivity. Warn if the
    SSH firewall rule excludes public networks.
  - windows_node_facts - also return permissions, HNS networks, interfaces, CPU count, UUID and firewall profiles.
bugfixes:
  - >-
    windows_worker - SYSTEM can now run containerd and the CNI plugins. The next run repairs the permissions of
    existing binaries.
  - >-
    windows_worker - create ``C:\etc\kubernetes\manifests``, and restrict ``C:\var\lib\kubelet`` and the pod network's
    state to SYSTEM and administrators.
  - >-
    windows_worker - the cluster's graceful shutdown settings, such as ``shutdownGracePeriodByPodPriority``, no longer
    stop the kubelet. The next run restarts the kubelet of each Windows worker once.
  - >-
    create_cluster, add_nodes, upgrade_cluster - wait until flannel and kube-proxy run steadily on each Windows worker.
    A new node becomes Ready only after flannel has set up its network.
  - add_nodes - finish a Windows worker whose first run was interrupted after the join.
  - >-
    remove_node, reset_node, reset_cluster - reconnect after removing the HNS network of a Windows worker, and verify
    that it is gone.
  - remove_node - no longer fail on a Windows worker after deleting its Node, which left the server uncleaned.
