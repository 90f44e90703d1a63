# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    ``list_backups`` lists the snapshots on the backup targets. ``etcd_restore_snapshot`` also takes ``newest``,
    ``before:TIME`` or a file name, and then downloads the snapshot from a target.
  - >-
    S3 targets have the options ``proxy``, ``addressing``, ``session_token`` and ``ca``, and take files of more than 5 GiB.
  - >-
    ``kubeops_approval_scope=all`` extends approvals to ``rotate_ca``, ``issue_kubeconfig``, ``install_addons``,
    ``external_ca``, ``rescue_etcd`` and ``recover_certificates``.
  - >-
    ``check_cluster`` and the report say whether the newest off-site backup could rebuild the cluster. This is a warning
    only if ``etcd_backup_recipients`` is set.
bugfixes:
  - >-
    Uploads to S3 use ``kubeops_https_proxy``, and connect directly if that fails. Set ``proxy`` to an empty string on a
    target that must never use the proxy.
  - A folder in an S3 target's ``bucket`` is used as a prefix. A bucket in its ``endpoint`` is refused before the upload.
