# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Replace an etcd member that lost its disk or its data
    description:
      - Replaces one member of a stacked or external etcd while the others have a quorum.
      - The member is removed from the cluster, its data is kept aside as C(member.<time>) in the data directory, and it
        joins again as a learner that becomes a voter once it has caught up.
      - A healthy member is first compared with the others, by the hash of all keys. It is replaced if a quorum of the
        voters has different data. It is kept, with a warning, if the quorum has the same data. If the correct data
        cannot be determined, the run is refused (C(etcd_content)).
    author: kubeops.cluster contributors
    options:
      kubeops_cluster_name:
        type: str
        description: Name of the cluster. O(kubeops_confirm) must have the same value.
      kubeops_confirm:
        type: str
        description: The cluster's name, to confirm that the member's data is discarded.
      etcd_rescue_directory:
        type: str
        default: "{{ lookup('ansible.builtin.env', 'HOME') }}/kubeops-etcd-rescue"
        description: Directory on the controller for the snapshot from which all members are restored after quorum loss.
      etcd_rescue_snapshot_directory:
        type: path
        default: "{{ etcd_backup_directory | default('/var/lib/kubeops/etcd-snapshots') }}"
        description: Directory on the hosts for their snapshots.
      etcd_rescue_ignore:
        type: list
        elements: str
        default: []
        description: Hosts whose data is discarded after quorum loss, even if it is newer than all data that could be
          saved.
      etcd_rescue_gone:
        type: list
        elements: str
        default: []
        description:
          - etcd members that are not in the inventory and whose hosts are permanently lost. Without this, a rescue
            after quorum loss is refused if they may have a quorum. A string is split at commas.
      etcd_rescue_timeout:
        type: int
        default: 180
        description: Seconds that each step may take.

  survivor:
    short_description: Save the newest data of a cluster that lost its quorum
    description:
      - Takes a snapshot of every member that responds, and reads a copy of every other member's data, see
        M(kubeops.cluster.etcd_salvage). The snapshot with the highest revision is copied to the controller. An
        unreadable disk does not stop the rescue, unless it is known to have newer data.
      - Refuses, before anything is stopped, if etcd has a quorum. It also refuses if a running member cannot be
        queried, unless its metrics show that it has no leader. If an earlier rescue was interrupted and the quorum is
        back, only the components that it had stopped are started.
      - The playbook rescue_etcd then restores every member from it.
    author: kubeops.cluster contributors
    options:
      kubeops_cluster_name:
        type: str
        description: Name of the cluster. O(kubeops_confirm) must have the same value.
      kubeops_confirm:
        type: str
        description: The cluster's name, to confirm that the members' data is discarded.
      etcd_rescue_directory:
        type: str
        default: "{{ lookup('ansible.builtin.env', 'HOME') }}/kubeops-etcd-rescue"
        description: Directory on the controller for the snapshot. It must be absolute, or start with C(~/).
      etcd_rescue_snapshot_directory:
        type: path
        default: "{{ etcd_backup_directory | default('/var/lib/kubeops/etcd-snapshots') }}"
        description: Directory on the hosts for their snapshots.
      etcd_rescue_ignore:
        type: list
        elements: str
        default: []
        description:
          - Hosts whose data is discarded, even if it is newer than all data that could be saved. A string is split at
            commas. Names that are not etcd hosts are refused.
      etcd_rescue_gone:
        type: list
        elements: str
        default: []
        description:
          - etcd members that are not in the inventory and whose hosts are permanently lost. Without this, a rescue
            after quorum loss is refused if they may have a quorum. A string is split at commas.
