# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Simulate a node failure, and measure how fast the cluster recovers
    description:
      - Simulates a power failure by isolating a node from the network, stopping its kubelet, and killing its
        containers. Then measures the recovery times, brings the node back, and compares the times with their targets.
      - If the run is interrupted, the node recovers automatically.
      - Pods on this node are disrupted as in a real failure. Refused in production (C(kubeops_environment)).
    author: kubeops.cluster contributors
    options:
      drill_node_failure_node:
        type: str
        default: "{{ node | default('') }}"
        description: Inventory name of the node, a worker or a control plane.
      kubeops_cluster_name:
        type: str
        description: Name of the cluster. O(kubeops_confirm) must have the same value.
      kubeops_confirm:
        type: str
        description: The cluster's name, to confirm that the pods on this node may be disrupted.
      drill_node_failure_restart_target:
        type: int
        default: 60
        description: Target in seconds for a pod to run again on the node after its recovery.
      drill_node_failure_move_target:
        type: int
        default: 300
        description: Target in seconds for a pod from the failed node to run on another node.
      drill_node_failure_leader_target:
        type: int
        default: 30
        description: >-
          Target in seconds for the election of a new leader, if the node ran the active scheduler or controller
          manager.
      drill_node_failure_toleration:
        type: int
        default: -1
        description: >-
          Seconds that the test pod stays on a node that is not Ready (C(tolerationSeconds)). -1 means the cluster's default
          for pods.
      drill_node_failure_image:
        type: str
        default: registry.k8s.io/e2e-test-images/agnhost:2.53
        description: Image of the test pods. It must accept the argument C(pause).
      drill_node_failure_fail:
        type: bool
        default: true
        description: Whether the run fails if a target is missed.
