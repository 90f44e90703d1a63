# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Show the upgrade path, what blocks it, and the expected disruption
    description:
      - Reads versions and health from every node and from the cluster. Checks the version skew policy and all upgrade
        gates. Prints the steps, the checks, and the expected disruption.
      - Changes nothing. Fails if a rule refuses the upgrade.
      - Intermediate versions are the newest available patch releases. An interrupted upgrade is finished first. If
        kubelets are too far behind for any upgrade, first run one with the API servers' own version as the target.
      - The rules do not see the flags of Windows workers, the selectors of webhooks, or pod networks other than Calico,
        Cilium, flannel and Weave Net. They recognize ingress-nginx by its image name.
    author: kubeops.cluster contributors
    options:
      kubeops_version:
        type: str
        required: true
        description: Exact target version of Kubernetes, such as C(1.36.3).
      kubeops_package_source:
        type: str
        choices: [repository, bundle, preinstalled]
        description: Source of the Kubernetes binaries.
      kubeops_repository_url:
        type: str
        description: >-
          Base URL of the package repositories for each minor version, which are queried for available versions.
      kubeops_bundle:
        type: str
        description: Directory of the bundle on the controller.
      kubeops_patches:
        type: str
        description: Directory of kubeadm patches on the controller, for the comparison of manifests. Empty means none.
      plan_upgrade_available:
        type: list
        elements: str
        default: []
        description: >-
          Versions that can be installed. If empty, they are read from the bundle or the package repository. If that is
          unreachable, the newest known patch releases are used.
      plan_upgrade_workers:
        type: str
        choices: [every_hop, last_hop]
        default: every_hop
        description: Whether workers are upgraded at every step, or as late as the version skew policy allows.
      upgrade_cluster_at_once:
        type: raw
        description: Workers that are drained at the same time.
      upgrade_cluster_max_unavailable:
        type: raw
        description: Maximum size of any batch, as a number or a percentage of all workers. 0 means no limit.
      upgrade_cluster_canary:
        type: int
        description: Number of workers to upgrade first.
      upgrade_cluster_groups:
        type: list
        elements: dict
        description: Worker groups with their own batch size.
      upgrade_cluster_drain:
        type: bool
        description: >-
          Whether nodes are drained, and the plan checks that they can be. Defaults to C(upgrade_cluster_drain), or else
          true.
      upgrade_cluster_drain_timeout:
        type: int
        description: Seconds to wait for the drain of one node.
      upgrade_cluster_delete_empty_dir:
        type: bool
        description: >-
          Whether to evict pods with an emptyDir volume, whose data is lost.
      upgrade_cluster_evict_unmanaged:
        type: bool
        description: Whether to evict pods that no controller recreates.
      upgrade_cluster_etcd:
        type: bool
        description: Whether kubeadm also upgrades stacked etcd. Defaults to C(upgrade_cluster_etcd), or else true.
      plan_upgrade_end_of_life:
        type: str
        choices: [warning, error]
        default: warning
        description: Whether an end-of-life version is a warning or an error.
      plan_upgrade_skip:
        type: dict
        default: {}
        description: >-
          Rules to skip, each with the reason, which the plan shows. C(skew.*) and C(gate.*) skip a family. C(road) and
          C(cluster) cannot be skipped. Skipping C(gate.observed) leaves out unreachable workers. The cluster lock and
          the refusals of each drain always apply. Skip C(skew.kubelet) to upgrade API servers that are older than a
          kubelet.
      plan_upgrade_disk_free_mib:
        type: dict
        default: {"/": 1024, "/var/lib/containerd": 2048}
        description: Minimum free disk space in MiB, by path. The space for kubeadm's etcd backup is added.
      plan_upgrade_certificate_hours:
        type: float
        default: 24
        description: Minimum remaining validity of every certificate, in hours.
      plan_upgrade_release_data:
        type: str
        default: ""
        description: A YAML or JSON file on the controller with newer release data than the collection knows.
      plan_upgrade_dest:
        type: str
        default: ""
        description: >-
          File on the controller for the plan as JSON. With it, a refused upgrade sets C(allowed) to false instead of
          failing the run.
      plan_upgrade_settle_timeout:
        type: int
        default: 60
        description: Seconds to wait for a node, a control plane pod or an etcd member that is not healthy.
      plan_upgrade_fail:
        type: bool
        default: true
        description: Whether the run fails if the plan refuses the upgrade.
