# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Join worker nodes and keep their kubelet configuration up to date
    description:
      - Joins all workers in parallel. Each gets its own short-lived bootstrap token from the first healthy control
        plane node.
      - With C(--limit) set to a new worker, no other host is changed, and no facts of other hosts are needed.
    author: kubeops.cluster contributors
    options:
      kubeops_node_name:
        type: str
        description: >-
          Name of the Node object.
      kubeops_node_ip:
        type: str
        description: >-
          Node IP address; two separated by a comma for dual stack.
      kubeops_container_runtime:
        type: str
        choices: [containerd, crio, docker]
        description: >-
          Container runtime, which determines the CRI socket.
      worker_kubelet_extra_args:
        type: dict
        default: {}
        description: >-
          Kubelet flags by name, without leading dashes. On a worker that has joined, changed flags restart the kubelet,
          and are rolled back if it does not become healthy. If the variable is not set, a running kubelet keeps its
          flags.
      kubeops_patches:
        type: str
        description: >-
          Directory of kubeadm patches on the controller. Empty means none.
      kubeops_kubeadm_extra:
        type: dict
        description: >-
          Additional fields for the kubeadm configuration, by document kind, merged last.
      kubeops_ignore_preflight:
        type: list
        elements: str
        description: >-
          Names of kubeadm's preflight errors to treat as warnings.
      kubeops_on_partial:
        type: str
        choices: [fail, resume, reset]
        description: >-
          What to do with a node on which an earlier join did not finish.
