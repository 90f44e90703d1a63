# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Upgrade the whole cluster, one minor version after the other, while the API stays up
    description:
      - Makes a plan with the role C(plan_upgrade), whose variables also apply here, and refuses an unsafe upgrade.
      - For each minor version, it first copies images and binaries to all nodes and takes a snapshot of etcd. Then it
        upgrades control planes one at a time, each outside the load balancers, then kubelets on drained nodes. At the
        end it verifies the cluster.
      - An interrupted run can simply be run again.
      - After the downloads, apt needs no repository. dnf does, unless C(keepcache) is set. A bundle also brings crictl
        and the CNI plugins.
    author: kubeops.cluster contributors
    options: &options
      kubeops_package_source:
        type: str
        choices: [repository, bundle, preinstalled]
        description: Source of the Kubernetes binaries.
      kubeops_bundle:
        type: str
        description: Directory of the bundle on the controller.
      kubeops_bundle_on_node:
        type: str
        description: Directory where nodes see the bundle. Empty copies from the controller.
      kubeops_image_repository:
        type: str
        description: Registry that images are pulled from, without a bundle.
      upgrade_cluster_bin_dir:
        type: str
        default: /usr/bin
        description: Directory of kubeadm, kubelet and kubectl, where they come from a bundle.
      kubeops_container_runtime:
        type: str
        choices: [containerd, crio, docker]
        description: Container runtime into which images are imported.
      kubeops_endpoint:
        type: str
        description: Control plane endpoint (C(host:port)) at which API availability is measured.
      kubeops_load_balancer:
        type: str
        description: With C(haproxy), API servers are taken out of it before they stop.
      upgrade_cluster_error_budget:
        type: int
        description: >-
          Number of failed API requests after which the run stops. The test client sends ten a second. A negative value
          only counts them. A request fails after five seconds. Those during the downloads count too, but none while the
          client's own node reboots. The run also stops if the client stops counting, or if its first request does not
          succeed within a minute.
      upgrade_cluster_urls:
        type: list
        elements: str
        default: []
        version_added: 1.2.0
        description: >-
          URLs of applications that must keep responding with a status of 2xx. A control plane node requests each once a
          second. The run is refused if one fails before it begins. A request fails after five seconds, and redirects
          are not followed. It uses the node's DNS and trusted CAs, and no proxy. A Service's cluster IP works. A
          rollback requests no URL.
      upgrade_cluster_url_budget:
        type: int
        default: 10
        version_added: 1.2.0
        description: >-
          Number of requests to each of these URLs that may fail. After more, no further node is started. A negative
          value only counts them. The budget is for the whole run.
      upgrade_cluster_mode:
        type: str
        choices: [upgrade, trial, rollback]
        default: upgrade
        version_added: 1.1.0
        description: >-
          C(trial) upgrades only the API servers, controller managers and schedulers, which emulate the previous minor
          version. C(rollback) undoes a trial. C(upgrade) upgrades everything, and so commits a trial. Of the hooks,
          both run only C(before_node) and C(after_node). The maintenance window applies only to the start of a trial.
          Static pods in a trial have the label C(kubeops.io/rollback-version). C(repair_cluster) keeps a node in the
          trial, unless all three manifests are lost. Then set C(kubeops_version) to the previous version first.
      upgrade_cluster_hops:
        type: int
        default: 0
        description: Stop after this many minor versions. 0 means all.
      kubeops_ignore_preflight:
        type: list
        elements: str
        description: Names of kubeadm's preflight errors to treat as warnings.
      kubeops_patches:
        type: str
        description: Directory of kubeadm patches on the controller. Empty means none.
      upgrade_cluster_etcd:
        type: bool
        default: true
        description: >-
          Whether etcd on the control planes is upgraded too. etcd and CoreDNS also stay if the target's versions of
          them are unknown. They are known for a bundle, and for the newest patch release that the collection knows.
      upgrade_cluster_unpin_etcd:
        type: bool
        default: false
        version_added: 1.1.0
        description: >-
          Remove C(etcd.local.imageTag) from the cluster's kubeadm configuration, and upgrade etcd to kubeadm's own
          version.
      upgrade_cluster_certificate_renewal:
        type: bool
        default: true
        description: Whether kubeadm renews the certificates of control planes.
      upgrade_cluster_manifests_timeout:
        type: int
        default: 300
        description: Seconds that kubeadm waits for each static pod.
      upgrade_cluster_snapshot:
        type: bool
        default: true
        description: >-
          Whether a backup is taken before the control planes of each minor version, and by the playbook at its end.
      upgrade_cluster_snapshot_prove:
        type: bool
        description: >-
          Whether the upgrade stops if the backup's test restore cannot run. That needs free disk space of twice its
          size, and the etcd binaries. With an externally managed etcd, control planes lack them, so the default is
          false.
      upgrade_cluster_snapshot_directory:
        type: str
        default: "{{ etcd_backup_directory | default('/var/lib/kubeops/etcd-snapshots') }}"
        description: Directory on the node for the backup before each minor version.
      upgrade_cluster_at_once:
        type: raw
        default: gradual
        description: >-
          Workers upgraded at the same time, a number or a percentage of the group's. With C(auto), a batch has as many
          workers of one zone as PodDisruptionBudgets and free capacity allow, and never all replicas of a workload.
          C(gradual) is the same, after one canary and for at most a tenth of the workers. With fewer than 20 workers,
          or without drains, it means one at a time.
          Nodes without a zone label count as one
          zone, and a worker with a pod that fits nowhere else is drained alone. The simulation covers requests, pod
          counts, taints, node selectors, affinity, volumes and spreading by zone, but not host ports or other rules
          between pods on one node. It runs once for each minor version, and is not part of a signed plan.
      upgrade_cluster_max_unavailable:
        type: raw
        default: 0
        description: >-
          Upper bound for every batch, together with workers that failed or are not Ready, a number or a percentage of all
          workers. 0 means no limit.
      upgrade_cluster_canary:
        type: int
        default: 0
        description: >-
          Number of workers that are upgraded first. If one of them fails, the run stops, whatever
          C(upgrade_cluster_max_fail) says.
      upgrade_cluster_groups:
        type: list
        elements: dict
        default: []
        description: >-
          Groups of workers with their own batch size, in upgrade order, each with C(name), C(hosts), C(at_once).
      upgrade_cluster_soak:
        type: int
        default: 0
        description: >-
          Seconds to wait after every batch of workers. Nodes of the run that are not Ready at its end count as failed.
      upgrade_cluster_max_fail:
        type: int
        default: 0
        description: >-
          Workers that may fail, or be not Ready later, before the run stops. Those that failed stay cordoned. With such
          a worker, no further minor version begins.
      upgrade_cluster_drain:
        type: bool
        default: true
        description: Whether nodes are drained before their kubelet restarts.
      upgrade_cluster_wait_for:
        type: list
        elements: dict
        default: null
        version_added: 1.1.0
        description: Conditions to wait for before each drain, as in the option C(wait_for) of
          M(kubeops.cluster.node_drain). By default, Longhorn and Rook Ceph must be healthy. C([]) disables the wait.
      upgrade_cluster_wait_timeout:
        type: int
        default: 600
        version_added: 1.1.0
        description: Seconds to wait for these conditions, and for admission webhooks and a node's extended resources, such as GPUs, to return.
      upgrade_cluster_drain_timeout:
        type: int
        default: 300
        description: Seconds to wait for the drain of one node.
      upgrade_cluster_delete_empty_dir:
        type: bool
        default: false
        description: Whether to evict pods that would lose the data in an emptyDir volume.
      upgrade_cluster_evict_unmanaged:
        type: bool
        default: false
        description: Whether to evict pods that no controller recreates.
      upgrade_cluster_runtime:
        type: bool
        default: false
        description: Whether the role C(container_runtime) runs on each node while it is drained, and brings the version in
          C(kubeops_container_runtime_version).
      upgrade_cluster_os_packages:
        type: bool
        default: false
        description: >-
          Whether each node gets the newest packages of its repositories while it is drained, with apt or dnf. Those of
          Kubernetes are held and stay, and so does the container runtime where C(kubeops_container_runtime_version) asks
          for a version.
      upgrade_cluster_reboot:
        type: bool
        default: false
        description: Whether each node is rebooted while it is drained.
      upgrade_cluster_reboot_if_required:
        type: bool
        default: false
        description: >-
          Whether to reboot nodes that need it after their packages are installed, for example because of a new
          kernel. M(kubeops.cluster.patch_facts) finds that out.
      upgrade_cluster_reboot_timeout:
        type: int
        default: 600
        description: Seconds to wait for a node after its reboot.
      upgrade_cluster_not_before:
        type: raw
        default: ""
        description: >-
          Start of the maintenance window, such as C("22:00"). If only C(upgrade_cluster_not_after) is set, it is twelve
          hours before that. Outside the window, a run stops between two nodes, and lists those that are left.
      upgrade_cluster_not_after:
        type: raw
        default: ""
        description: >-
          End of the maintenance window, such as C("05:00"), after which no further node is started. It may be on the
          next day. If only C(upgrade_cluster_not_before) is set, it is twelve hours after that.
      upgrade_cluster_time_zone:
        type: str
        default: ""
        description: Time zone of these times, as C(Europe/Berlin). Empty for the controller's own.
      upgrade_cluster_fail_after_window:
        type: bool
        default: false
        description: Whether a run fails if the maintenance window ends before all nodes are upgraded.
      upgrade_cluster_verify_depth:
        type: str
        choices: [auto, quick, full]
        default: full
        description: >-
          How thoroughly each minor version is verified, as C(cluster_verify_depth); C(full) tests traffic between pods
          on all nodes.
      upgrade_cluster_hooks:
        type: dict
        default: {}
        description: >-
          Task files for the hooks C(before_hop), C(after_hop), C(before_group), C(after_group), C(before_node),
          C(drained_node) and C(after_node). Other keys, files that are not on the controller, and files that Ansible
          could not read, are refused before the first change. They see C(upgrade_cluster_hop) and, within a group,
          C(upgrade_cluster_group). A control plane is upgraded in two steps, for its API server and for its kubelet, so
          C(before_node) and C(after_node) run twice there, and once more for an etcd patch release. Hooks for hops and
          groups run on all hosts. C(upgrade_cluster_hop) has C(from), C(to) and C(kind), which is C(rollback) in a
          rollback. The group is C(control_plane), C(workers), or a name from C(upgrade_cluster_groups). C(drained_node)
          runs after the new kubelet and the OS packages are installed.
  variables:
    short_description: Validate the settings that patch_nodes and migrate_cluster share with an upgrade
    description: They are the same as those of the entry point main.
    options: *options
