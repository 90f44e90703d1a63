#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""haproxy and keepalived in front of the API servers."""

from __future__ import annotations

DOCUMENTATION = r"""
module: load_balancer
short_description: Balance the API servers of a cluster with haproxy and keepalived (internal)
version_added: 1.0.0
description:
  - Writes C(haproxy.cfg), C(keepalived.conf) and keepalived's health check script. Enables both services, and starts
    or reloads them.
  - Each configuration is validated with C(haproxy -c) or C(keepalived --config-test) before it is installed.
  - Servers and peers keep the order that they have in the existing configuration.
  - haproxy is reloaded, never restarted. Its listening sockets pass from the old process to the new one,
    and connections that are open stay with the old one until they end or O(hard_stop_after) has passed.
  - The configuration carries its own fingerprint, which the running haproxy is asked for. A service that was not
    reloaded after its file changed, for instance because an earlier run was killed, is noticed and reloaded.
  - API servers are checked with C(GET /livez) and C(GET /readyz) over TLS. The certificate is not verified for this
    check, because the cluster CA does not exist before kubeadm init. Clients verify the API server end to end, since
    connections are passed through as TCP.
  - keepalived releases the virtual address if haproxy is not responding, or if it has no healthy API server while a
    peer has one.
author:
  - kubeops.cluster contributors (@kubeops)
requirements:
  - haproxy 2.2 or newer, keepalived 2.0 or newer, systemd, iproute2, bash
options:
  port:
    description: TCP port of the cluster's endpoint.
    type: int
    required: true
  backends:
    description: The API servers, node name to address.
    type: dict
    required: true
  backend_port:
    description: Port of every API server.
    type: int
    default: 6443
  node_name:
    description: Name of this node, C(router_id) of keepalived. Required with O(vip).
    type: str
    default: ''
  node_ip:
    description: Address of this node from which VRRP advertisements are sent. Required with O(vip).
    type: str
    default: ''
  vip:
    description: Virtual address that keepalived holds on one of the load balancers. Empty for haproxy alone.
    type: str
    default: ''
  interface:
    description: Interface that gets O(vip). Empty for the one that carries O(node_ip).
    type: str
    default: ''
  peers:
    description: Addresses of the other load balancers. VRRP is sent to them as unicast.
    type: list
    elements: str
    default: []
  position:
    description: Position of this node among the load balancers, from 0. The first gets the highest VRRP priority.
    type: int
    default: 0
  keep_priority:
    description: Keep the VRRP priority of an existing configuration. O(position) then applies only to a new one.
    type: bool
    default: false
  virtual_router_id:
    description: VRRP router id, 1 to 255. 0 takes the last byte of O(vip).
    type: int
    default: 0
  advertisement_interval:
    description: Seconds between VRRP advertisements. The address moves after about three of them were missed.
    type: float
    default: 1.0
  bind_address:
    description: Address haproxy listens on. Empty for all, so that nodes that do not hold O(vip) can start it too.
    type: str
    default: ''
  monitor_port:
    description:
      - Port on which haproxy tells keepalived, here and on O(peers), whether it reaches an API server.
        Connections from other addresses are refused.
    type: int
    default: 8405
  check_interval:
    description:
      - Milliseconds between two checks of an API server. A failing server is checked four times as often. After
        three failures in a row, it gets no traffic, and its connections are closed.
      - It is also the time that a check may take to connect (at most 2000), TLS included. If it is too short, busy API
        servers are marked as down.
    type: int
    default: 2000
  max_connections:
    description:
      - Highest number of connections to the API at the same time. Up to 4100 more are reserved for health checks and
        etcd. haproxy needs a little over two open files for each, and does not start if the hard limit of its unit is
        lower.
    type: int
    default: 4000
  hard_stop_after:
    description: How long connections may outlive a reload, as a number and a unit of haproxy (C(30m), C(1h)).
    type: str
    default: 1h
  etcd_bind:
    description: Local address and port on which haproxy forwards to O(etcd_members).
    type: str
    default: ''
  etcd_members:
    description: Other etcd members, node name to address. Empty if this host's API server uses only the local member.
    type: dict
    default: {}
  keep_others:
    description:
      - Keep the ports and virtual addresses of the existing configuration, so that clients of a previous endpoint are
        still served.
    type: bool
    default: false
  local:
    description:
      - Serve only this node, on C(127.0.0.1). O(bind_address) and O(monitor_port) have no effect.
      - The module refuses to change this setting in an existing configuration.
    type: bool
    default: false
  kubelet:
    description:
      - If the node has joined, point its kubelet at O(port) on C(127.0.0.1). The change is rolled back if the kubelet
        does not work with that address.
    type: bool
    default: false
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import load_balancer


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(load_balancer.OPTIONS, supports_check_mode=True), load_balancer.run)


if __name__ == "__main__":
    main()
