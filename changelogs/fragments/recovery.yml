# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - rebuild_cluster - new playbook that rebuilds a lost control plane on empty machines from a backup, while the
    workers' pods keep running.
  - restore_objects - new playbook that compares an etcd snapshot with the running cluster, and recreates or exports
    missing objects, such as a deleted namespace.
  - maintain_etcd - new playbook that compacts and defragments etcd, and clears the ``NOSPACE`` alarm. If live data
    fills the quota, it names the resources and namespaces that take the space.
minor_changes:
  - Backups - with ``etcd_backup_recipients``, every backup also holds the cluster's keys, encrypted with age.
    ``rotate_ca``, ``encrypt_secrets`` and ``move_endpoint`` then end with a backup, and ``check_cluster`` warns if the
    newest off-site backup could not rebuild today's cluster.
  - Backups - the new playbook ``list_backups`` lists the snapshots on the backup targets. Restores, rebuilds and drills
    download one if ``kubeops_snapshot`` is ``newest``, ``before:TIME`` or a file name.
  - Backups - S3 targets have the options ``proxy``, ``addressing``, ``session_token`` and ``ca``, and take files of
    more than 5 GiB.
  - Backups - a node that cannot install age encrypts with python3-cryptography, and gzip replaces a missing zstd.
  - etcd_member - new options ``free_mib`` and ``alarm``, and return values ``usage`` and ``members[].quota``. The
    leader transfers its leadership before it is defragmented.
security_fixes:
  - restore_etcd - retired CAs are no longer trusted again. Bootstrap tokens and bindings of ``issue_kubeconfig`` that
    were deleted since the snapshot stay deleted, if an API server responds before the restore.
  - restore_etcd, drill_restore - hosts no longer get the backup's key if the snapshot is not encrypted, if the backup
    holds the cluster's keys, or if the controller can decrypt it with age.
bugfixes:
  - Backups - a backup or download no longer deletes other programs' ``*.partial`` files in its directory.
  - Backups - manifests record the UID of kube-system, so that clusters with the same name no longer prune each other's
    snapshots. ``list_backups``, ``newest`` and ``before:`` warn about them.
  - Backups - a snapshot of stacked etcd from a trial upgrade records the previous Kubernetes version. Restoring it
    after a rollback no longer advises an upgrade.
  - Reset - keeps other programs' files with similar names in etcd's data directory and the kubelet's ``--root-dir``.
    An empty ``etcd_data_dir`` made it delete ``/restored*`` and ``/member``.
  - reset_cluster - if the final snapshot fails, that of another cluster with the same name no longer counts instead.
  - etcd_restore - refuses to delete a directory ``restored`` in the data directory that it did not create.
  - old_copies - keeps copies of etcd's data that were named by hand, such as ``etcd.before-upgrade-TIMESTAMP``.
  - >-
    rescue_etcd - with etcd up to 3.5.19, a member of a cluster of three or more no longer gives up its data for a member
    that has bootstrapped an empty cluster.
  - Backups - S3 uploads no longer ignore ``kubeops_https_proxy``, and connect directly if it fails. Requests are
    repeated after a server error, throttling or a broken connection.
  - Backups - a folder in an S3 target's ``bucket`` is used as a prefix. A bucket in its ``endpoint`` is refused before
    the upload.
  - Backups - an age identity file may have extra spaces or a Windows encoding. A damaged one is no longer blamed on the
    backup.
  - restore_etcd - updates the cluster's objects if the snapshot is from before a CA rotation, a new endpoint, an
    upgrade, or a change of settings or nodes. That includes flannel, Calico and the DNS settings if they matched the
    inventory. The run ends only when DNS and Services work.
  - restore_etcd - a webhook that rejects Leases no longer makes live nodes look stale.
  - restore_etcd, rescue_etcd - while an interrupted run has the API servers stopped, ``create_cluster`` and most other
    changes are refused, instead of offering to reset the nodes.
  - rescue_etcd - a replaced member also starts if its node has booted since it broke.
  - create_cluster - applies a higher quota to a full etcd, and clears the alarm. It refuses a quota for stacked etcd
    that is too low for the database.
  - etcd_member - ``state=defragmented`` first compacts a database that is near its quota, and fails if it stays full.
    ``state=disarmed`` refuses while a database is full or etcd has no quorum, and verifies a write.
  - Rehearsals and drills - start dynamically linked binaries, and no longer take the device ``tunl0`` for a network
    leak.
  - rescue_etcd - no longer makes a second cluster of a member that is cut off, or that is stopped and has etcd up to
    3.5.19, after the others were removed from the inventory. It requires ``etcd_rescue_gone``, and refuses in any case
    if it sees their quorum.
  - rescue_etcd - the disk of a stopped member that an earlier rescue left out no longer replaces the newer data.
  - rescue_etcd - no longer replaces a member that was rescued alone if the others return and regain their old quorum.
    With stacked etcd, diagnose_cluster reports this split brain, and remove_node refuses the serving node.
  - backup_etcd, etcd_snapshot - save the restored cluster if members that a restore left out have returned. Backups
    had their old data.
  - restore_etcd - refuses if members outside the inventory keep a quorum. They continued as a second cluster.
  - create_cluster - refuses to create a new cluster if all control plane hosts are empty and workers are still joined.
  - drill_restore - no longer rejects a good backup if the cluster pins an older etcd or has an IPv6 service subnet, and
    no longer advises deleting Secrets whose key it was not given. It keeps the emulated version of a trial upgrade.
  - drill_restore, rehearse_upgrade, restore_objects - report it if the memory limit kills the temporary control plane.
