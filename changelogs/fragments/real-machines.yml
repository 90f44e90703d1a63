# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    firewalld and ufw are opened for the cluster's traffic, and a reset removes exactly these rules. On existing hosts,
    the next ``create_cluster`` adds missing rules for the cluster's own hosts and pods. In a private network these rules
    admit the node's whole subnet, which may be more than your own rules do.
    ``kubeops_firewall=ignore`` turns this off.
  - cluster_verify - tests traffic to the pods and the kubelet of each new node, and from its pods to other hosts.
  - node_prep - excludes the pod network's interfaces from NetworkManager, and loads ``vxlan`` for flannel and Cilium.
  - preflight - refuses a node that lacks kernel modules or cgroup controllers, and names the command that fixes it.
bugfixes:
  - patch_nodes - refuse to reboot a node whose kubelet would not start because swap comes back.
  - >-
    node_prep - swap on a GPT partition, zram or dphys-swapfile came back at the next boot and stopped the kubelet.
    Run ``create_cluster`` before you reboot existing nodes. ``check_cluster`` reports affected nodes as drift.
  - node_prep - IPv6 forwarding no longer deletes a default route that comes from router advertisements.
  - load_balancer - turns on the SELinux boolean ``haproxy_connect_any``, without which haproxy does not start on RHEL.
  - New files and binaries get the SELinux label that the policy defines for their path.
  - Verification and the etcd modules reach stacked etcd on control plane nodes with an IPv6 address.
  - cluster_verify - retries traffic to the test pods for 20 seconds, because the pod network may still be restarting.
  - container_runtime - installs cri-dockerd on a new node that has Docker Engine already.
  - container_runtime - with Docker Engine, pods in a dual-stack cluster report both of their addresses.
  - kubernetes_packages - with CRI-O from a bundle, the first pods no longer get addresses from podman's network.
  - Requests to an IPv6 address without a port, such as the test of the API Service, use the default port.
