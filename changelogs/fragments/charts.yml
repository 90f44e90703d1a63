# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - install_addons - installs Helm charts from a repository, an OCI registry, a file or the bundle, with ``helm`` on the
    controller. Entries can also list Kubernetes objects, and ``state=absent`` removes an add-on.
  - build_bundle - adds the inventory's charts and their images.
  - cni - ``kubeops_cni=cilium`` deploys Cilium's chart at a pinned version, with or without kube-proxy. See
    ``kubeops_cilium``.
  - preflight - refuses the published manifests of flannel and Calico without kube-proxy.
  - control_plane - ``kubeops_api_server_files`` gives the API servers files such as an authentication configuration.
  - create_cluster - ``kubeops_cloud_provider=external`` prepares kubelets for a cloud controller manager. Verification
    warns about uninitialized nodes instead of waiting for CoreDNS.
  - The alert rules include ``KubeopsNodeCpuHigh`` and ``KubeopsEtcdWritesSlow``.
