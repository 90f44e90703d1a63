# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: >-
  Rebuild of a lost control plane, restore of single objects, repair after a diagnosis, planned shutdowns, a check of
  all your clusters, and shared input names. Read the porting guide below before you update.
breaking_changes:
  - Create and sign approved plans again after the update.
  - AWX - build the execution environment again, and run ``configure_awx``.
  - Backups - if you use the timer, update it with ``backup_etcd -e etcd_backup_timer=present``.
  - Ansible Vault - inventories that ``adopt_cluster`` or ``take_over_cluster`` wrote may have encrypted values in clear
    text. Check them.
  - Drift - the first ``create_cluster`` writes a file for needrestart, and one more if CoreDNS or kube-proxy has a
    kubeadm patch. It also applies such patches that have not taken effect. Read its dry run first.
  - Proxies - a new cluster's control plane no longer inherits a proxy from ``/etc/environment``. If its API server
    needs one, see ``docs/preparing_nodes.md``. Existing clusters keep theirs.
  - Proxies - uploads to S3 try ``kubeops_https_proxy`` first. Set ``proxy`` to an empty string on a target that must
    never use it.
  - Windows - the next ``create_cluster`` labels managed workers with ``kubeops.io/windows-worker``. Their flannel and
    kube-proxy pods restart once if the cluster has an unmanaged Windows node, or if the role ``cni`` runs without
    ``preflight``.
  - rebuild_cluster, restore_objects - in production, a rebuild and a restore that overwrites objects need a second
    person's approval. Earlier builds of 1.2.0 did not enforce that. Set ``kubeops_approvers`` before you need it.
  - restore_etcd - if all control plane nodes were reset, use ``rebuild_cluster``. A restore into a newly created
    cluster now keeps that cluster's settings and pod CIDRs. A worker whose pod CIDR is taken gets another one.
