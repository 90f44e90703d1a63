# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - The pod network defaults are flannel 0.29.0 and Calico 3.33.1, or Calico 3.32.4 before Kubernetes 1.35. The next
    ``create_cluster`` updates them, unless ``cni_manifest`` or a bundle provides the manifest. Registry mirrors need
    the new images first, including ``calico/calico`` and ``calico/third-party-cni-plugins``. Windows workers get
    flannel 0.29.0 and the CNI plugins 1.10.0.
  - The add-ons are dns-autoscaler 1.11.0, kube-state-metrics 2.19.1, node-problem-detector 1.37.0 and NVIDIA's device
    plugin 0.20.2. Registry mirrors need these images before the next ``create_cluster``. Existing bundles keep theirs.
  - The default of ``etcd_version`` is 3.6.18, and the next ``create_cluster`` upgrades an external etcd to it. To
    keep the old one, set ``etcd_version`` to 3.6.8.
minor_changes:
  - check_fleet - recognizes k0s, and gives its commands.
  - The collection knows the dates, images and feature gates of Kubernetes 1.38. Preflight warns that it is untested.
  - "``build_bundle`` takes containerd 2.3.9 and runc 1.5.4."
security_fixes:
  - New clusters get the newest containerd from Docker's repository, which no longer publishes fixes for 2.3. To move an
    existing cluster from Docker's 2.3, set ``kubeops_container_runtime_version`` and run ``patch_nodes``.
bugfixes:
  - With apt, ``kubeops_container_runtime_version`` also changes a containerd that came from Docker's repository.
  - containerd 1.x is refused from Kubernetes 1.39, not 1.38.
  - Upgrades check the feature gates that kubeadm removed in 1.35, 1.36 and 1.37.
  - New Docker Engine nodes get cri-dockerd 0.4.12. With 0.4.3, ``kubectl exec`` fails from Kubernetes 1.36.
  - After a repository's key is renewed, apt on Debian 13 still accepts package lists that were signed before.
  - If Debian 13 rejects the format of a repository's signature, the error no longer advises another key.
  - Preflight refuses a node that lacks kernel modules if dnf no longer has them for its kernel.
  - New nodes get iptables, which the kubelet's package only recommends. A migration of the pod network refuses nodes
    without it, instead of omitting its rules.
  - The RuntimeClass ``kata`` has an overhead of 320Mi and 250m, so that the virtual machine fits into the pod's limits.
  - NVIDIA's control devices are created at boot, also on nodes that were installed from a bundle.
