# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_user: root

kubeops_cluster_name: production
kubeops_version: 1.37.4
# Windows workers need flannel, whose settings are chosen when the cluster is created.
kubeops_cni: flannel

# Every variable with its type and default: docs/variables.md
