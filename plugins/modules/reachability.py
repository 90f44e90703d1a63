#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

from __future__ import annotations

DOCUMENTATION = r"""
module: reachability
short_description: Test connections, DNS names and the virtual address from a node (internal)
version_added: 1.0.0
description:
  - Connects to every port of every peer at once, resolves names and connects to the hosts that packages and images
    come from.
  - Reports the results and decides nothing. A refused connection means that the host is reachable but nothing listens
    yet, as on a bare node.
author:
  - kubeops.cluster contributors (@kubeops)
options:
  peers:
    description: Hosts to connect to.
    type: list
    elements: dict
    default: []
    suboptions:
      host:
        description: Name that stands for the peer in the result.
        type: str
        required: true
      address:
        description: Address or name to connect to.
        type: str
        required: true
      ports:
        description: Ports to test.
        type: list
        elements: dict
        required: true
        suboptions:
          port:
            description: Port number.
            type: int
            required: true
          protocol:
            description: Protocol of the port. V(ipip) is IP-in-IP, which ignores the port.
            type: str
            choices: [tcp, udp, ipip]
            default: tcp
  names:
    description: Names to resolve.
    type: list
    elements: str
    default: []
  sources:
    description: URLs, or hosts with or without a port, to connect to. Only the TCP connection is tested.
    type: list
    elements: str
    default: []
  virtual_address:
    description:
      - Address to probe with ARP or IPv6 neighbor discovery, on the interfaces whose subnet contains it. This needs
        root.
    type: str
    default: ""
  election_timeout:
    description:
      - Seconds to wait until this host is the only holder of O(virtual_address), or receives a VRRP advertisement for
        it. V(0) does not wait.
    type: float
    default: 0.0
  timeout:
    description: Seconds that one attempt may take.
    type: float
    default: 3.0
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from dataclasses import asdict
from ipaddress import ip_address
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._network.load_balancer import vip_probe
from ..module_utils._network.reachability import probe_reachability

PORT_SPEC = {
    "port": {"type": "int", "required": True},
    "protocol": {"type": "str", "choices": ["tcp", "udp", "ipip"], "default": "tcp"},
}
PEER_SPEC = {
    "host": {"type": "str", "required": True},
    "address": {"type": "str", "required": True},
    "ports": {"type": "list", "elements": "dict", "required": True, "options": PORT_SPEC},
}
SPEC = {
    "peers": {"type": "list", "elements": "dict", "default": [], "options": PEER_SPEC},
    "names": {"type": "list", "elements": "str", "default": []},
    "sources": {"type": "list", "elements": "str", "default": []},
    "virtual_address": {"type": "str", "default": ""},
    "election_timeout": {"type": "float", "default": 0.0},
    "timeout": {"type": "float", "default": 3.0},
}


def observe(module: AnsibleModule) -> dict[str, Any]:
    """The result of every probe."""
    params = dict(module.params)
    address, seconds = params.pop("virtual_address"), params.pop("election_timeout")
    found = {"virtual_address": asdict(vip_probe.observe(Runner(module), _valid(address), seconds))} if address else {}
    return {"changed": False, **probe_reachability(**params), **found}


def _valid(address: str) -> str:
    try:
        return str(ip_address(address))
    except ValueError:
        fix = "set it to an IPv4 or IPv6 address without a port or prefix length"
        raise KubeopsError("the virtual address is not an IP address", seen=address, fix=fix) from None


def main() -> None:
    run_module(AnsibleModule(argument_spec=SPEC, supports_check_mode=True), observe)


if __name__ == "__main__":
    main()
