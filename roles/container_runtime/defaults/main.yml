# SPDX-License-Identifier: GPL-3.0-or-later
---
container_runtime_source: package
container_runtime_packages: []
container_runtime_repository: {}
container_runtime_cri_dockerd: ""
container_runtime_kubernetes_version: "{{ kubeops_version }}"
container_runtime_sandbox_image: ""
container_runtime_cni_bin_dir: /opt/cni/bin
container_runtime_cni_conf_dir: /etc/cni/net.d
container_runtime_config_overrides: {}
container_runtime_parallel_restarts: 10
container_runtime_restart_timeout: 120
container_runtime_allow_version_change: false
container_runtime_adopt: false
# For upgrades, which download everything before they touch a node.
container_runtime_step: all
