# SPDX-License-Identifier: GPL-3.0-or-later
---
major_changes:
  - >-
    New clusters with flannel enforce NetworkPolicies. Existing clusters keep what they have until you set
    ``kubeops_network_policies`` to ``true`` and run ``create_cluster``.
bugfixes:
  - With flannel, a NetworkPolicy rule whose named ports match no pod allows nothing. It used to allow all ports.
breaking_changes:
  - >-
    The nodes of a new flannel cluster need the image ``docker.io/cloudnativelabs/kube-router``. Run ``build_bundle``
    again, or mirror the image, before you create a cluster without internet access.
  - >-
    ``check_cluster`` reports NetworkPolicies that nothing enforces as an error. Set ``kubeops_network_policies`` to
    ``true`` and run ``create_cluster``, or delete them.
