# SPDX-License-Identifier: GPL-3.0-or-later
---
control_plane_api_server_extra_volumes: []
control_plane_controller_manager_extra_volumes: []
control_plane_scheduler_extra_volumes: []
control_plane_kubelet_extra_args: {}
control_plane_kubeconfig_dest: "{{ lookup('kubeops.cluster.output_path', 'kubeconfig') }}"
