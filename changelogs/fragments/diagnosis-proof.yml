# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - diagnose_cluster - a printed change to a node's network undoes itself if it fails or is interrupted, or unless SSH
    and the node's peers still respond.
bugfixes:
  - diagnose_cluster - a command that removes or weakens something is printed only with proof. Routes and rules of VPNs,
    company networks and Docker are no longer blamed for a failure elsewhere, and the failing layer is shown instead.
  - diagnose_cluster - no printed command deletes a firewall rule, moves or empties a file, removes a taint or a quota, lowers an
    MTU, or skips an admission policy that works.
  - diagnose_cluster - nftables rules about IPv4 addresses are understood, so healthy nodes with such a firewall are not blamed.
  - diagnose_cluster - healthy dual-stack flannel nodes get no finding, and missing IPv6 routes to pods get one.
  - diagnose_cluster - a Node that is registered with a shared NAT address is told to set ``--node-ip``. The other nodes keep
    their address.
  - diagnose_cluster - a pod that leaks processes is named, and the limit stays.
  - diagnose_cluster - the archive and the findings hide the arguments of logged commands, and the values that a system
    pod was started with. Logs of pods other than the control plane, DNS and the pod network keep only plain words and
    numbers.
  - diagnose_cluster - an ``Undo`` command no longer empties a file whose copy is missing.
  - diagnose_cluster - finds workloads that have lacked pods for minutes, a load balancer that cuts watches, a CoreDNS that
    answers NXDOMAIN for the cluster's names or serves only its own nodes, and a FlowSchema that starves a controller.
  - repair_cluster - a flag that ends each leading controller manager is removed from all of them in one run, and the diagnosis
    no longer waits a minute for test pods that nothing creates or schedules.
