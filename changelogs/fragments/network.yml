# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - load_balancer - refuses a virtual address that is in use, and verifies that exactly one host holds it and that the
    nodes can connect to it.
  - preflight - tests the hosts that the container runtime and the pod network come from, and the host ports of flannel
    and Calico. ``create_cluster`` loads the pod network's manifest before its first change.
  - reachability - the new options ``virtual_address`` and ``election_timeout`` find the holders of an address.
  - load_balancer module - the new option ``keep_priority`` keeps the VRRP priority of an existing configuration.
  - newest_packages, patch_facts - the new option ``keep_minor`` limits packages to patch releases.
  - packages - the new suboption ``newest`` upgrades a package along with the others.
bugfixes:
  - flannel and Calico use the node IP. They could choose the virtual address or a public interface. On a live cluster,
    the next ``create_cluster`` restarts their pods. If that changes a node's tunnel address, its pod traffic may be
    interrupted until the rollout ends.
  - preflight - refuses to add a second IP family to a live cluster with flannel, which then exited on all existing nodes.
  - The order of hosts in the inventory no longer changes keepalived's priorities, haproxy's configuration, the etcd
    endpoints of API servers, the host of the external etcd CA, or whether a signed plan is valid. The next
    ``backup_etcd`` may rewrite the timer's settings once.
  - container_runtime - containerd imports ``/etc/containerd/conf.d/*.toml``. With containerd 1.x, preflight warns
    instead if a file there would replace the CRI settings.
  - patch_nodes, upgrade_cluster - OS updates keep containerd and CRI-O on their minor version.
  - upgrade_cluster - upgrades ``cri-tools`` and ``kubernetes-cni`` along with the kubelet.
  - Images of a bundle can be imported into CRI-O, and container logs are read correctly with Docker Engine.
