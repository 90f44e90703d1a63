# SPDX-License-Identifier: GPL-3.0-or-later
---
__start_cluster_kubeconfig: >-
  {{ renew_certificates_kubeconfig_dest
     | default(control_plane_kubeconfig_dest | default(lookup('kubeops.cluster.output_path', 'kubeconfig'))) }}
