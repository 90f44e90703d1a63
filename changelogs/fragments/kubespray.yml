# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - take_over_cluster - new playbook that takes over a Kubespray cluster node by node. etcd becomes kubeadm's static pods,
    haproxy on each node replaces nginx-proxy and the endpoint on the first control plane node, and the collection manages
    the kubelets, containerd's configuration, CoreDNS, the DNS cache and Calico.
    Kubespray's settings are added to the inventory.
  - cni - ``kubeops_cni=calico`` takes over a Calico that Kubespray installed, and keeps its settings. This no longer needs
    ``cni_force_conflicts``.
  - container_runtime - a joined node keeps Kubespray's ``cri-base.json`` when the role takes over its configuration.
  - change_address - a kubelet whose flag ``--address`` is the node's old address gets the new one.
  - Nodes that join a running cluster have the taint ``kubeops.io/unverified`` until they pass the verification. With
    ``kubeops_cni=none``, the run waits for their pod network and fails if it does not start. To join nodes without the
    taint, set ``cluster_verify_depth=quick``.
  - Preflight names the Kubespray variables of an inventory with their equivalents. It refuses to create a new cluster
    without those that cannot be changed later. Existing clusters get only warnings.
  - adopt_cluster - ``adopt_cluster_source=inventory`` translates a Kubespray inventory without contacting any host.
bugfixes:
  - hardening profiles - the API server's CA for kubelets is in the cluster's ``certificatesDir``, such as Kubespray's.
  - renew_certificates, rotate_ca - accept Kubespray's certificate directory ``/etc/kubernetes/ssl``.
  - The read-only playbooks and ``backup_etcd`` find the etcd client certificate, etcd metrics, DNS Service and kubelet
    configuration of a Kubespray cluster. They no longer report its file owners and etcd client paths as problems.
  - diagnose_cluster - use the cluster's DNS domain if the inventory sets none.
  - adopt_cluster - accept subnets with host bits and overlapping subnets, keep the API server's advertised address, skip
    the temporary taints of kured and autoscalers, and give new nodes kubelet flags such as ``--cloud-provider``.
  - An adopted cluster no longer gets ``NodeRestriction`` or kubeadm's CoreDNS unless the inventory asks for a change.
  - adopt_cluster - write ``kubeops_load_balancer=local`` for Kubespray's nginx-proxy, so that new workers reach Services,
    and no longer hide that the endpoint is a single node.
  - Preflight and upgrades warn about a kubelet that does not read kubeadm's files. They refuse to replace its settings by
    installing packages or a bundle, and report binaries that take precedence over the installed ones.
  - add_nodes - support another ``certificatesDir``, copy the files in the extra volumes of all control plane components,
    and refuse a worker that lacks the local proxy that kube-proxy uses.
  - create_cluster - no longer point kube-proxy of a Kubespray cluster at the first control plane node. An upgrade still
    does, and now warns about it.
  - change_address - refuse before any change if the kubelet gets another ``--node-ip`` from outside kubeadm's file.
  - A reset renames Kubespray's kubelet unit and disables its renewal timer. It keeps the data of a running etcd whatever
    its unit is called.
  - Nodes with Python 3.13 accept a CA without the keyUsage extension, such as that of Kubespray's etcd. Backups and
    checks of such an etcd failed there.
  - The variables in ``group_vars/k8s_cluster`` of a Kubespray inventory are read even if the inventory does not define
    that group, as in Kubespray's current sample.
