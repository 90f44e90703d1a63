# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Node pools - ``kubeops_node_kubelet_config`` sets kubelet fields for a group or host. Upgrades keep them, and
    ``adopt_cluster`` reads them. Changed CPU and memory manager settings need ``create_cluster`` with
    ``kubeops_kubelet_drain``, which drains one node at a time.
  - create_cluster - the kubelet and stacked etcd validate changed settings before anything restarts. ``--check --diff``
    shows the effect of new kubeadm patches.
  - Nodes - new clusters have graceful node shutdown, also with unattended-upgrades. Existing clusters keep their
    settings.
  - Nodes - needrestart no longer restarts haproxy, keepalived, etcd, the container runtime or the kubelet.
    ``patch_nodes`` reboots nodes whose load balancer uses outdated libraries.
  - Nodes - ``kubeops_firewall_ports`` opens more ports between nodes, as MetalLB and Hubble need. A warning names a ufw
    deny rule that comes before the cluster's rules.
bugfixes:
  - Comments in a static pod manifest no longer block an upgrade, or count as part of a flag's value.
  - An upgrade no longer refuses an external etcd that kubeadm of the target patch release accepts.
  - >-
    On Kubernetes 1.34, a worker whose container runtime socket is not containerd's default no longer counts as drift.
    ``create_cluster`` would have written that default into its kubelet configuration.
  - >-
    Checks no longer leave directories of kubeadm's dry runs in ``/etc/kubernetes/tmp``. You can delete the existing
    ``kubeadm-*-dryrun*``.
  - create_cluster - refuses to drop manual edits of static pod manifests before it changes any node.
  - create_cluster - ``kubeops_on_partial`` also works if ``kubeadm init`` died before it authorized ``admin.conf``.
  - Nodes - ``node_prep_hosts_entries`` survive a boot with cloud-init's ``manage_etc_hosts``. With SELinux, an external
    etcd leaves the domain ``init_t`` at its next start.
  - create_cluster, upgrade_cluster - without a bundle, pull the etcd and CoreDNS images that ``kubeops_kubeadm_extra``
    names, instead of kubeadm's defaults.
  - verify_pods - reports a change when it removes the taint ``kubeops.io/unverified``.
  - Windows - nodes that other tools manage, including those from image-builder, are no longer overwritten, and do not
    get the collection's flannel and kube-proxy. Their Windows version no longer fails preflight. ``upgrade_cluster``
    refuses them instead of draining them, and ``verify_windows`` skips them.
  - Windows - workers without connection variables pass the firewalls of Linux nodes, are not reported as missing from
    the inventory, and are also skipped if ``kubeops_groups`` maps their group. ``add_nodes`` and ``reset_node`` refuse
    them as ``node``, and ``reset_cluster`` lists them.
  - Windows - ``move_endpoint`` and ``take_over_cluster`` also refuse nodes that have no connection variables or are not
    in the inventory. ``adopt_cluster`` runs no Linux commands on Windows workers.
  - Windows - ``create_cluster`` registers a worker again if it has no Node. A registry mirror with a ``ca`` no longer
    shows as drift.
  - add_nodes - with the pod network ``bridge``, CoreDNS no longer moves to a node that the others have no route to.
