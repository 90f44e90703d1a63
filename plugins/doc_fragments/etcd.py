# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module options for connecting to etcd."""

from __future__ import annotations


class ModuleDocFragment:
    """Endpoints and client certificates."""

    DOCUMENTATION = r"""
options:
  endpoints:
    description:
      - etcd client URLs. The member list is read from the first one that responds.
      - The default also reaches a stacked etcd that listens on C(::1) instead, as in an IPv6 cluster.
    type: list
    elements: str
    default: ['https://127.0.0.1:2379']
  ca_file:
    description: CA certificate that verifies etcd's server certificates, a PEM file on the node.
    type: path
    default: /etc/kubernetes/pki/etcd/ca.crt
  cert_file:
    description: Client certificate, a PEM file on the node.
    type: path
    default: /etc/kubernetes/pki/apiserver-etcd-client.crt
  key_file:
    description: Private key of the client certificate, a PEM file on the node.
    type: path
    default: /etc/kubernetes/pki/apiserver-etcd-client.key
"""
