# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Restore the whole etcd cluster from one snapshot
    description:
      - For stacked etcd and for external etcd in the C(etcd) group. Every etcd host and every control plane must be up
        and included in the run.
      - Every member gets the same verified snapshot. All API servers stop first and start last, so that nothing writes
        in between. The old data is kept as C(member.<time>) in the data directory.
      - The revision is bumped and older revisions are marked as compacted, so that watching clients list again. The
        restored cluster gets a new ID, so that no member with older data can join it.
      - All checks run on every member before anything is stopped.
      - Refuses a snapshot of another cluster, even if no API server is reachable, and one that is older than the newest
        on the members or the controller.
      - If a run was interrupted, run it again with the same snapshot.
    author: kubeops.cluster contributors
    options:
      kubeops_cluster_name:
        type: str
        description: Name of the cluster. O(kubeops_confirm) must have the same value.
      kubeops_confirm:
        type: str
        description: The cluster's name, to confirm that its current data will be replaced.
      etcd_restore_snapshot:
        type: path
        default: ""
        description: >-
          Path of a snapshot on the controller. For one on the backup targets,
          V(newest), V(before:2026-11-21T10:00Z) or its file name.
      kubeops_backup_key:
        type: str
        description: File on the controller that decrypts an encrypted snapshot, see M(kubeops.cluster.etcd_restore).
      etcd_restore_without_hash:
        type: bool
        default: false
        description: >-
          Accept a copy of a member's database (C(member/snap/db)), which has no hash. Use it only if no real snapshot is left.
      etcd_restore_other_cluster:
        type: bool
        default: false
        description:
          - Whether to accept a snapshot of another cluster. A cluster is recognised by its CA on the control planes'
            disks, and by the uid of its namespace kube-system, from the API or from the members' disks. One of them is
            enough. If neither is left, the cluster's name in the snapshot's manifest decides.
      etcd_restore_older:
        type: bool
        default: false
        description:
          - Whether to accept a snapshot that is not this cluster's newest known one, or whose age is unknown. The age
            comes from its manifest or file name. It is compared with the snapshots on the members, in its own
            directory, and in C(etcd_backup_controller_directory).
      etcd_restore_snapshot_directory:
        type: path
        default: "{{ etcd_backup_directory | default('/var/lib/kubeops/etcd-snapshots') }}"
        description: Snapshot directory on the members, searched for newer snapshots.
      etcd_restore_source:
        type: str
        choices: [repository, bundle, preinstalled]
        default: "{{ etcd_source | default(kubeops_package_source | default('repository')) }}"
        description: Source of etcdutl on hosts in the C(etcd) group, either the host itself (see
          O(etcd_restore_bin_dir)) or a bundle.
      etcd_restore_kubernetes_version:
        type: str
        # !unsafe, or Ansible would require kubeops_version even if this variable is set.
        default: !unsafe "{{ etcd_kubernetes_version | default(kubeops_version) }}"
        description: With a bundle, the Kubernetes version whose etcdutl is used.
      kubeops_bundle:
        type: path
        description: Bundle directory on the controller.
      kubeops_bundle_on_node:
        type: str
        description: Path of the same bundle on the host, if it is available there. Empty means that it is not.
      etcd_restore_bin_dir:
        type: str
        default: "{{ __etcd_restore_bin if __etcd_restore_external else '' }}"
        description:
          - Directory on the members with etcdutl 3.5.10 or newer, or etcdctl 3.5 from that release on. On hosts in the
            C(etcd) group, it defaults to where the C(etcd) role installed it. Empty, the default on control planes,
            means the C(PATH), or else the image of the etcd static pod.
          - A binary on the C(PATH) comes first only if it has the image's minor version. Other local etcd images of
            that version are searched too. C(check_cluster) ignores this variable.
      etcd_restore_data_dir:
        type: path
        default: >-
          {{ etcd_data_dir | default('/var/lib/etcd') if __etcd_restore_external
          else (__etcd_restore_disk | default({})).data_dir | default('/var/lib/etcd', true) }}
        description: etcd data directory, as configured by the C(etcd) role or in the static pod manifest. A path that
          differs from the manifest is refused.
      etcd_restore_bump_revision:
        type: int
        default: 1000000000
        description:
          - Amount to add to the highest revision on the members' disks. If these are lost or older than a snapshot, it is
            added to the time in microseconds.
      etcd_restore_certificates:
        type: bool
        default: true
        description:
          - Whether to refuse the restore, before anything is stopped, if a certificate or key of etcd or of its clients
            is missing, broken or expired.
      etcd_restore_encryption_keys:
        type: bool
        default: true
        version_added: 1.1.0
        description:
          - Whether to refuse the restore, before anything is stopped, if an API server lacks a key that the snapshot's
            Secrets are encrypted with.
      kubeops_api_port:
        type: int
        description: Port on which each API server is checked for readiness at its own address.
      etcd_restore_timeout:
        type: int
        default: 300
        description: Seconds to wait for etcd, and again for the API servers.
