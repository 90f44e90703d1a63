# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Recover a kubelet's client certificate
    description:
      - Issues a new client certificate to each kubelet that failed to rotate its own. Other nodes are not changed.
      - Needs no API server, only one control plane node that has the cluster CA key.
    author: kubeops.cluster contributors
    options:
      kubeops_node_name:
        type: str
        description: >-
          Name of the host's Node.
      kubelet_client_server:
        type: str
        default: "{{ 'https://' ~ kubeops_endpoint if kubeops_endpoint | default('') else '' }}"
        description: >-
          API server URL for a new C(kubelet.conf). If empty, the URL in the current file is kept.
      kubelet_client_renew_before:
        type: str
        default: 1d,5%
        description: >-
          How long before expiry the client certificate is replaced. A duration, a percentage of its lifetime, or both
          separated by a comma, in which case the smaller applies.
      kubelet_client_serving_renew_before:
        type: str
        default: 30d,10%
        description: >-
          How long before expiry a self-signed kubelet serving certificate is renewed, in the same format.
      kubelet_client_valid_for:
        type: str
        default: 365d
        description: >-
          How long a new certificate is valid. It never outlives the CA.
      kubelet_client_wait_ready:
        type: bool
        default: true
        description: >-
          Whether to wait until a repaired node is Ready.
      kubelet_client_timeout:
        type: float
        default: 120.0
        description: >-
          Seconds to wait for the node to become Ready.
