---
ancestor: null
releases:
  1.0.0:
    changes:
      major_changes:
        - create_cluster - creates highly available clusters with kubeadm from one inventory, applies later changes, and
          takes over clusters that kubeadm made.
        - add_nodes, remove_node, replace_control_plane - nodes join and leave a live cluster, and no control plane is
          special.
        - adopt_cluster - writes the inventory of a running kubeadm cluster.
        - move_endpoint, change_address - another address for the API or for nodes, without an outage.
        - patch_nodes - packages, container runtime and reboots without an upgrade, in maintenance windows.
        - reset_node, reset_cluster - remove Kubernetes from machines, and nothing else.
        - backup_etcd, restore_etcd, rescue_etcd - tested snapshots of etcd, their restore, and repair after lost members
          or a lost quorum.
        - check_certificates, renew_certificates, recover_certificates, rotate_ca - certificates from the first warning to
          a new certificate authority.
        - plan_upgrade, upgrade_cluster - upgrades over several minor versions in one command, while the API stays up.
        - check_cluster, diagnose_cluster - a weekly check of everything, and the likely causes of a failure with evidence.
        - rehearse_upgrade - starts the next version on a copy of the cluster's data, and names what would fail.
        - drill_node_failure, drill_restore - lose a node or restore a backup for practice, with measured times.
        - install_addons - metrics-server, kube-state-metrics, node-problem-detector and DNS autoscaler, or your own.
        - build_bundle - everything for sites without internet access in one directory.
        - container_runtime - new clusters get containerd 2.3 from the bundle or from Docker's repository.
          Live clusters
          keep their version. To use what the nodes have, set ``container_runtime_source=preinstalled``.
        - windows_workers - Windows Server machines join as workers, with the same inventory and playbooks.
        - kubeops_hardening - safer settings for new clusters, and a profile for the CIS benchmark.
        - kubeops_report - one HTML page that says whether a cluster needs a hand.
        - issue_kubeconfig - access for people, with rights and an end.
      release_summary: |
        The first release. Start with the README, then ``docs/first_cluster.md``.
    release_date: '2026-12-22'
