# SPDX-License-Identifier: GPL-3.0-or-later
---
windows_worker_version: "{{ kubeops_version }}"
windows_worker_source: "{{ kubeops_package_source | default('repository') }}"
windows_worker_bundle_on_node: ""
# Set by upgrades, which download the binaries before they drain the node.
windows_worker_step: ""
windows_worker_allow_runtime_change: false
windows_worker_download_url: https://dl.k8s.io
windows_worker_containerd_version: ""
windows_worker_containerd_url: https://github.com/containerd/containerd/releases/download
windows_worker_containerd_config: {}
windows_worker_sandbox_image: ""
windows_worker_kubelet_extra_args: {}
windows_worker_kubelet_config: {}
windows_worker_kubeadm_extra: {}
windows_worker_ignore_preflight: []
windows_worker_firewall: true
windows_worker_reboot_timeout: 1200
windows_worker_pod_timeout: 600
windows_worker_verify_image: ""
windows_worker_verify_dest: "{{ lookup('kubeops.cluster.output_path', 'verify-windows.txt') }}"
