# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Kubespray - ``take_over_cluster`` copies ``kubeadm_patches`` to the inventory, and sets ``kubeops_patches``.
