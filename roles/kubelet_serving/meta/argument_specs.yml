# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Approve kubelet serving certificate signing requests (CSRs)
    description:
      - Approves CSRs that match the inventory and the Node object, and verifies that each kubelet serves its new
        certificate. The control plane nodes get the list of names, and approve later CSRs by themselves.
      - Does nothing if kubelets use self-signed serving certificates.
    author: kubeops.cluster contributors
    options:
      kubelet_serving_enabled:
        type: bool
        default: true
        description: >-
          Whether kubelets request their serving certificates from the cluster (C(serverTLSBootstrap)). If neither this
          variable nor C(kubeops_kubelet_serving_certificates) is set, the cluster's own setting decides.
      kubelet_serving_extra_names:
        type: dict
        default: {}
        description: >-
          Additional names and IP addresses that a kubelet may request, by Node name, for example those assigned by a
          cloud provider. The Node name and C(kubeops_node_ip) are always allowed.
      kubelet_serving_timeout:
        type: float
        default: 60.0
        description: >-
          Seconds to wait for a request, for its certificate, and for the kubelet to serve it.
