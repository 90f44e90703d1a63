# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Remove nodes from the cluster
    description:
      - Removes the worker and control plane nodes in C(kubeops_leaving), one at a time, whether they are reachable or
        not. The play must include them, all other control planes, and the group C(load_balancers).
      - Takes the API server out of the running load balancers, drains the node without force, removes its etcd member,
        deletes its Node, and resets the machine with the role reset_node if it is reachable.
      - Refuses before any change if etcd would lose its quorum, if no control plane would be left, or if a node cannot
        be drained.
      - Volumes get about two minutes to detach after the drain. A pod that tolerates the cordon moves about a minute
        after the Node is deleted, or seven minutes if it has an attached volume.
    author: kubeops.cluster contributors
    options:
      kubeops_cluster_name:
        type: str
        description: Name of the cluster. O(kubeops_confirm) must have the same value.
      kubeops_confirm:
        type: str
        description: The cluster's name, to confirm that the nodes leave it.
      remove_node_returning:
        type: list
        elements: str
        default: []
        description: Hosts that rejoin afterwards, and therefore stay in the inventory.
      remove_node_single_control_plane:
        type: bool
        default: false
        description: Whether a cluster with several control planes may be left with one.
      remove_node_delete_empty_dir:
        type: bool
        default: false
        description: Whether to evict pods that would lose the data in an emptyDir volume.
      remove_node_evict_unmanaged:
        type: bool
        default: false
        description: Whether to evict pods that no controller recreates.
      remove_node_abandon_local_volumes:
        type: bool
        default: false
        version_added: 1.1.0
        description: Whether to remove a node although a bound PersistentVolume exists only there.
      remove_node_wait_for:
        type: list
        elements: dict
        default: null
        version_added: 1.1.0
        description: Conditions to wait for before each drain, as in the option C(wait_for) of
          M(kubeops.cluster.node_drain). By default, Longhorn and Rook Ceph must be healthy. C([]) disables the wait.
      remove_node_wait_timeout:
        type: int
        default: 600
        version_added: 1.1.0
        description: Seconds to wait for these conditions.
      remove_node_drain_timeout:
        type: int
        default: 300
        description: Seconds to wait for the drain of one node.
