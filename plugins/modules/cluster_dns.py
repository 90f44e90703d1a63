#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module cluster_dns."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_dns
short_description: Configure CoreDNS, and a DNS cache on each node (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Edits the Corefile, keeps all other lines, and restarts CoreDNS. It rolls back if CoreDNS does not become ready.
  - The ConfigMap C(kubeops-dns) records the managed entries and the previous Corefile.
  - An option that is omitted leaves its setting as it is. An empty value removes the setting.
  - Run it on one control plane node.
options:
  upstreams:
    description: DNS servers for names outside the cluster, as IP addresses with an optional port.
    type: list
    elements: str
  stub_zones:
    description: DNS servers by zone.
    type: dict
  hosts:
    description: One or more IP addresses by name.
    type: dict
  cache:
    description:
      - Whether the DaemonSet C(dns-cache) runs. Its Service has the address after that of C(kube-dns).
      - With V(false), an existing Service stays and leads to CoreDNS, because running pods still use its address.
    type: bool
  domain:
    description: The cluster's DNS domain, for a test of the cache.
    type: str
    default: cluster.local
  pod_network:
    description: Whether the cluster has a pod network. If not, the module waits only if CoreDNS is already running.
    type: bool
    default: false
  timeout:
    description: Seconds to wait for the pods.
    type: int
    default: 300
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import cluster_dns


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(cluster_dns.OPTIONS, supports_check_mode=True), cluster_dns.run)


if __name__ == "__main__":
    main()
