#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Opens firewalld and ufw for the traffic of a cluster."""

from __future__ import annotations

DOCUMENTATION = r"""
module: node_firewall
short_description: Open firewalld and ufw for the traffic of a cluster (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Adds rules to firewalld or ufw, if one of them is enabled. It never enables or disables a firewall.
  - Removes the rules that it added earlier and that the options no longer ask for. It never changes other rules.
    M(kubeops.cluster.node_reset) removes all of its rules.
  - With ufw, its rules have the comment C(kubeops.cluster). With firewalld, they are listed in
    C(/var/lib/kubeops/firewalld.json), and the policy C(kubeops-pods) allows traffic from nodes to pods.
  - firewalld is reloaded once to activate that policy, unless the host runs containers or has runtime rules that
    are not permanent. It needs firewalld 0.9 or later.
options:
  sources:
    description: Addresses and networks of the cluster's hosts.
    type: list
    elements: str
    default: []
  own_subnets:
    description:
      - Subnets of this host. They are admitted instead of the O(sources) in them if O(public=true), or if an earlier
        run admitted them.
    type: list
    elements: str
    default: []
  ports:
    description: Ports to open for O(sources), written as V(10250/tcp). V(vrrp) and V(ipip) allow these protocols.
    type: list
    elements: str
    default: []
  public_ports:
    description: Ports to open for all clients, such as that of the API server.
    type: list
    elements: str
    default: []
  public:
    description:
      - With V(false), O(public_ports) are opened only for O(sources), unless an earlier run opened them for all.
      - With ufw, the same applies to traffic that is forwarded to pods.
    type: bool
    default: true
  pod_subnets:
    description: Pod subnets. All traffic from them is allowed, and so is traffic from O(sources) to them.
    type: list
    elements: str
    default: []
  service_subnets:
    description: Service subnets. All traffic from them is allowed.
    type: list
    elements: str
    default: []
  interface:
    description: With firewalld, ports are opened in the zone of this interface. Empty means the default zone.
    type: str
    default: ''
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import node_firewall


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(node_firewall.OPTIONS, supports_check_mode=True), node_firewall.run)


if __name__ == "__main__":
    main()
