# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Drains - a pod accepts the loss of its ``emptyDir`` volumes with the cluster autoscaler's annotations
    ``safe-to-evict`` and ``safe-to-evict-local-volumes``. A refusal prints the command for that one workload.
breaking_changes:
  - rotate_ca - refuses, before any change, to restart or evict a pod with data in an ``emptyDir``. Run it with
    ``--check``, and annotate the workloads that it names.
  - build_bundle - a wrong Kubernetes signature fails, also with ``kubeops_signatures=warn``. Installs and upgrades refuse
    a bundle whose manifest records one. In a bundle of an earlier release, that is any unverified file beside verified
    ones, so run ``build_bundle`` again with cosign if it printed a warning.
  - With ``kubeops_approvers``, ``issue_kubeconfig``, ``install_addons``, ``rotate_ca``, and ``rescue_etcd`` with
    ``etcd_rescue_ignore`` need a signed plan. In production, such a rescue needs approvers.
  - Old copies of keys, files, etcd data and replaced objects expire after 90 days, also the newest copy. The backup and
    renewal timers remove them, and on workers ``systemd-tmpfiles`` does.
    Copy what you want to keep from ``/var/lib/kubeops/backups``, or set
    ``old_copies_keep_newest=true``. Copies in ``.kubeops-backups`` on the controller expire after 90 days too.
security_fixes:
  - encrypt_secrets - removes unencrypted Secrets from the database and the write-ahead log of every etcd member, and
    names the backups and copies that still have some. Run it again on clusters that an earlier release encrypted.
bugfixes:
  - A pod whose IP is outside its node's pod CIDR keeps its ``emptyDir`` volumes when it gets a new address.
