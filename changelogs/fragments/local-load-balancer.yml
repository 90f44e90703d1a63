# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - load_balancer - ``kubeops_load_balancer=local`` runs haproxy on every node, and needs no virtual address. It also
    gives new workers of a Kubespray cluster the local API address that kube-proxy expects.
  - node_facts - the new section ``load_balancer`` has the kind of the node's load balancer.
  - change_address - the plan lists the changes to the load balancers.
bugfixes:
  - kubeconfig, user_kubeconfig - if the cluster's server is a loopback address, the saved kubeconfig points to a control
    plane node instead.
