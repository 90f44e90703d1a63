# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Calico - the new variables ``kubeops_calico_encapsulation``, ``kubeops_calico_mtu``, ``kubeops_calico_as_number``
    and ``kubeops_calico_bgp_peers``, and dual-stack. New clusters use VXLAN; existing ones keep their encapsulation.
  - create_cluster - replaces the pods of Calico and Cilium one node at a time, and tests the pod traffic of each node.
    ``--limit`` chooses the nodes.
  - create_cluster - changes kube-proxy's mode one node at a time, removes the old rules and tests Services. A node that
    fails returns to its previous mode.
  - plan_upgrade - warns if the installed Calico or Cilium is not tested with the target version, and about IPVS.
  - reachability - the new protocol ``ipip``.
  - node_reset - removes Calico's ARP table and IP-in-IP address, and the pinned eBPF objects of Calico and Cilium.
    It no longer needs ``nft`` and ``ipset`` on the node.
bugfixes:
  - diagnose_cluster, virtual_address - work on nodes whose ``nft`` crashes on the sets of a pod's newer ``nft``.
    Blocking firewall rules were not reported there, and requests could fail when the virtual address moved.
  - plan_upgrade - no longer reports the collection's own restart of kube-proxy as a manual change.
