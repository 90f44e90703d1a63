# SPDX-License-Identifier: GPL-3.0-or-later
---
kubernetes_packages_version: "{{ kubeops_version }}"
kubernetes_packages_bin_dir: /usr/bin
kubernetes_packages_cni_bin_dir: /opt/cni/bin
kubernetes_packages_tools:
  - crictl
kubernetes_packages_test_images: true
kubernetes_packages_allow_version_change: false
# For upgrades, which download everything before they touch a node, and then install kubeadm before the kubelet.
kubernetes_packages_step: all
kubernetes_packages_names: [kubeadm, kubelet, kubectl]
