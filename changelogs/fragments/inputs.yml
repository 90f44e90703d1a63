# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Inputs - playbooks share the names ``node``, ``kubeops_snapshot``, ``kubeops_backup_key``,
    ``kubeops_encryption_config``, ``kubeops_report``, ``kubeops_json`` and ``kubeops_metrics``. The earlier names keep
    working. Two names with different values are refused. The paths of a snapshot and its key can be relative to the
    working directory.
  - Approvals - ``kubeops_approval_scope=all`` also covers ``rotate_ca``, ``issue_kubeconfig``, ``install_addons``,
    ``external_ca``, ``rescue_etcd``, ``recover_certificates``, ``repair_cluster`` and ``start_cluster``.
    ``take_over_cluster`` accepts a signed plan.
  - AWX - new credential types hold the backup's key and the encryption configuration. The type for backup storage
    accepts a private CA.
  - Kubespray - ``adopt_cluster`` names every variable, key, host and group that it does not translate. It translates
    the bastion, ``ansible_ssh_host``, and old and new group names in one inventory.
  - Preflight - refuses removed feature gates and flags, contradictory kubelet fields, a wrong sum of
    ``reservedMemory``, and etcd timing flags or external etcd versions that would be rejected later.
  - Preflight - warns about cluster-wide variables that differ between hosts, an ``evictionHard`` that drops the default
    thresholds, more pods than addresses, NodePorts that cover the cluster's ports, Docker Hub under another name, and
    ``kubeops_no_proxy`` entries without effect.
  - Preflight - knows the fields, patch targets and removals of Kubernetes 1.37. Fields and patch targets of newer
    versions are passed on with a warning.
security_fixes:
  - adopt_cluster, take_over_cluster - no longer write values from Ansible Vault in clear text.
    Preflight hides such values in its findings.
  - Restores, rebuilds and drills - errors no longer show a passphrase that was given instead of the path of its file,
    a private key that was given as the snapshot, or an encryption configuration that was pasted or lacks its ``kind``.
bugfixes:
  - Inputs - a playbook's option with the prefix ``kubeops_``, or in the singular, gets the right suggestion instead of
    an unrelated one or none.
  - Inputs - ``create_cluster`` and ``add_nodes`` refuse an invalid role variable before the first change.
  - Inputs - a blank pod subnet is refused for a new cluster, and a blank DNS domain means ``cluster.local``.
  - Inputs - a blank image or package repository is refused. The container runtime got an invalid sandbox image.
  - Inputs - an empty cluster name no longer confirms a removal, restore, rescue, drill or CA rotation.
  - Inputs - a null string, such as the cluster name or the audit policy, keeps the setting of a live cluster.
  - Inputs - a blank directory no longer puts snapshots into the working directory, or binaries into ``/``.
    A blank CNI directory means the default, and ``etcd_data_dir`` must be absolute.
  - Inputs - an extra variable that Ansible has cut at a space is refused, and so is an ambiguous time such as
    ``2026-11-21T10-15``. Both could select the wrong snapshot.
  - Inputs - a variable whose template fails is reported with the reason, and no longer as not set.
  - AWX - the execution environment includes ``age``. Surveys have the options that refusals and guides advise, which
    could not be entered with approvers.
  - Preflight - accepts a small pod subnet if nodes get no pod CIDRs.
  - take_over_cluster - keeps every previous version of ``group_vars/all.yml``.
