# SPDX-License-Identifier: GPL-3.0-or-later
---
adopt_cluster_dest: "{{ lookup('kubeops.cluster.output_path', 'inventory') }}"
adopt_cluster_source: cluster
