# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: kubeadm, kubelet and kubectl from a package repository or a bundle
    description:
      - Installs the exact version if none is installed. It never changes the version on a joined node, and never
        downgrades. Use C(upgrade_cluster) for upgrades.
      - C(repository) configures the package repository of the minor version with its signing key, and pins and holds
        the packages. An upgrade also updates C(cri-tools) and C(kubernetes-cni) to the newest versions in that
        repository. Tested with apt, and with dnf 4 on Debian, but not yet on a distribution of the dnf family.
      - C(bundle) installs from a bundle directory and imports its images, so the container runtime must run.
        For CRI-O, it installs C(podman) from the distribution to import them. On a new node, it removes podman's
        default network from C(/etc/cni/net.d) and keeps a backup.
    author: kubeops.cluster contributors
    options:
      kubeops_package_source:
        type: str
        choices: [repository, bundle, preinstalled]
        description: Where Kubernetes comes from.
      kubernetes_packages_version:
        type: str
        default: !unsafe "{{ kubeops_version }}"
        description: Exact version, such as C(1.36.3).
      kubeops_repository_url:
        type: str
        description: Base of the per-minor repositories; C(/v1.36/deb/) or C(/v1.36/rpm/) is appended.
      kubeops_repository_key:
        type: str
        description: Signing key as a file on the controller or a URL. Empty for the repository's own. A binary key's
          name must end in C(.gpg).
      kubeops_bundle:
        type: str
        description: Bundle directory on the controller.
      kubeops_bundle_on_node:
        type: str
        description: Directory where the node sees the same bundle; nothing is copied then.
      kubeops_container_runtime:
        type: str
        choices: [containerd, crio, docker]
        description: Container runtime that a bundle's images are imported into.
      kubernetes_packages_bin_dir:
        type: str
        default: /usr/bin
        description: Directory for a bundle's binaries.
      kubernetes_packages_cni_bin_dir:
        type: str
        default: /opt/cni/bin
        description: Directory for a bundle's CNI plugins.
      kubernetes_packages_tools:
        type: list
        elements: str
        default: [crictl]
        description: Tools of a bundle to install.
      kubernetes_packages_test_images:
        type: bool
        default: true
        description: Whether a bundle's images for verification are imported too.
      kubernetes_packages_allow_version_change:
        type: bool
        default: false
        description: Whether the version may change on a cluster member. For upgrades.
      kubernetes_packages_step:
        type: str
        choices: [all, download, install]
        default: all
        description: >-
          For upgrades. C(download) only downloads the packages. C(install) installs them, and contacts the repository
          only if a download is missing.
      kubernetes_packages_names:
        type: list
        elements: str
        choices: [kubeadm, kubelet, kubectl]
        default: [kubeadm, kubelet, kubectl]
        description: Packages of this version to install. For upgrades, which change kubeadm before the kubelet.
