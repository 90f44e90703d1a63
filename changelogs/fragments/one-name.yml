# SPDX-License-Identifier: GPL-3.0-or-later
---
breaking_changes:
  - >-
    Role variables that only repeated a ``kubeops_`` variable are removed, such as ``control_plane_pod_subnet`` and
    ``cni_plugin``. Run ``create_cluster --check``: it refuses each of them, and prints the name to use instead. To set
    a value for one role in your own playbook, give the ``kubeops_`` variable in that role's ``vars``.
