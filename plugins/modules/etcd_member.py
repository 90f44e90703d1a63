#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that lists, changes and maintains etcd members."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_member
short_description: List, add, promote, remove and defragment etcd members without losing quorum
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Lists the members of an etcd cluster, or makes one change, through etcd's gRPC gateway. No etcdctl is needed. If the
    gateway is disabled (C(--enable-grpc-gateway=false)), the module needs C(etcdctl), and can only list members and
    list or disarm alarms.
  - Refuses any change that would lose quorum, and shows the numbers. See
    U(https://etcd.io/docs/v3.6/faq/#what-is-failure-tolerance).
  - It changes membership, but does not start or stop etcd. Use M(kubeops.cluster.etcd_instance) to make a host a
    member.
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
  - kubeops.cluster.etcd
  - kubeops.cluster.etcd_programs
options:
  state:
    description:
      - V(listed) changes nothing.
      - V(learner) adds a non-voting member at O(peer_urls), unless it already exists.
      - V(voter) promotes a learner. etcd refuses until the learner has caught up with the leader.
      - V(absent) removes a member. If it is the leader, leadership is transferred first.
      - V(leader) transfers leadership to O(name). Do this before you stop the leader, because an election interrupts
        writes.
      - V(defragmented) defragments the members one at a time, the leader last, and only while all voters respond. A
        member serves no requests while it is defragmented, so the leader first hands over its leadership. If a database
        is near its quota, old revisions are compacted first. If live data fills the quota, the module fails and names
        the resources and namespaces that take the space.
      - V(disarmed) clears the alarms, and verifies that etcd accepts a write. It refuses to clear C(NOSPACE) while a
        database is still full, so defragment first. The playbook C(maintain_etcd) does both.
    type: str
    choices: [listed, learner, voter, absent, leader, defragmented, disarmed]
    default: listed
  name:
    description:
      - Name or ID of the member. For O(state=defragmented) and O(state=disarmed), omit it to select all members.
    type: str
    default: ''
  peer_urls:
    description: Peer URLs of the member to add. With O(state=voter) and O(state=absent), they can identify the member
      instead of O(name).
    type: list
    elements: str
    default: []
  free_share:
    description:
      - For O(state=defragmented), the fraction of free space (0 to 1) at which a database is defragmented.
    type: float
    default: 0.2
  free_mib:
    description:
      - For O(state=defragmented), the free space in MiB that a database must also have. A database that is near its
        quota is defragmented regardless of O(free_share) and O(free_mib), if that makes room.
    type: int
    default: 0
    version_added: 1.2.0
  alarm:
    description: For O(state=disarmed), the only alarm to clear. By default, all are cleared.
    type: str
    choices: [NOSPACE, CORRUPT]
    version_added: 1.2.0
  timeout:
    description: Seconds to wait for a change to take effect, such as a learner catching up, a leadership transfer, or a
      member becoming healthy again.
    type: int
    default: 120
"""

EXAMPLES = r"""
- name: List the members
  kubeops.cluster.etcd_member:
  register: etcd

- name: Defragment all members, one at a time
  kubeops.cluster.etcd_member:
    state: defragmented

- name: Transfer leadership to cp2 before stopping cp1
  kubeops.cluster.etcd_member:
    state: leader
    name: cp2

- name: Remove a member whose machine is gone
  kubeops.cluster.etcd_member:
    state: absent
    name: cp3
"""

RETURN = r"""
members:
  description:
    - The members after the change, each with its own status. Sizes are in bytes, and IDs are decimal strings.
      C(healthy) is whether it responded without errors. C(works) is whether it counts towards quorum, which a member
      with only the C(NOSPACE) alarm does. C(quota) is 0 if it is disabled or unknown.
  returned: success
  type: list
  elements: dict
  sample: [{"client_urls": ["https://192.0.2.11:2379"], "db_size": 25165824, "db_size_in_use": 20971520, "errors": [],
            "healthy": true, "id": "6662698563040693991", "is_leader": true, "is_learner": false, "name": "cp1",
            "peer_urls": ["https://192.0.2.11:2380"], "quota": 2147483648, "raft_index": 1304, "revision": 1301,
            "version": "3.6.8", "works": true}]
alarms:
  description: Alarms after the change.
  returned: success
  type: list
  elements: dict
  sample: [{"alarm": "NOSPACE", "member": "cp1"}]
plan:
  description: The steps, each with its reason. Empty if nothing had to change.
  returned: success
  type: list
  elements: dict
  sample: [{"action": "defragment", "reason": "41 % of 25165824 bytes are free", "target": "cp2"}]
quorum:
  description:
    - The number of voters, of healthy voters, of voters needed for quorum, and of further failures that the cluster
      tolerates. Members with only the C(NOSPACE) alarm are not healthy, but count towards the failure tolerance.
  returned: success
  type: dict
  sample: {"healthy": 3, "may_be_lost": 1, "needed": 2, "voters": 3}
usage:
  description:
    - What took the space in one member's database, in bytes. C(live) is the newest revision of all keys.
    - C(resources), C(namespaces) and C(places) (a resource in a namespace) list the five largest. If C(complete) is
      false, the keys could not all be read in time, and the numbers are estimates.
  returned: O(state=defragmented), if a database is near its quota
  type: dict
  version_added: 1.2.0
  sample: {"complete": true, "in_use": 66060288, "keys": 412, "live": 61865984, "quota": 67108864, "size": 67239936,
           "namespaces": [{"count": 75, "namespace": "shop", "resource": "", "size": 60000000}],
           "places": [{"count": 75, "namespace": "shop", "resource": "configmaps", "size": 60000000}],
           "resources": [{"count": 88, "namespace": "", "resource": "configmaps", "size": 60031000}]}
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._etcd import alarms, argspec, change, members, snapshot_store


def run(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act, observe again."""
    params = module.params
    same = {name: params[name] for name in ("state", "name", "free_share", "free_mib")}
    wanted = members.Wanted(**same, peer_urls=tuple(params["peer_urls"]), alarm=params["alarm"] or "")
    with snapshot_store.reachable(argspec.gateways(params), argspec.source(params, Runner(module))) as endpoints:
        return change.run(wanted, endpoints, float(params["timeout"]), act=not module.check_mode)


def main() -> None:
    """Entry point."""
    module = AnsibleModule(
        argument_spec={
            **argspec.CONNECTION,
            **argspec.PROGRAMS,
            "state": {"type": "str", "choices": list(members.STATES), "default": "listed"},
            "name": {"type": "str", "default": ""},
            "peer_urls": {"type": "list", "elements": "str", "default": []},
            "free_share": {"type": "float", "default": 0.2},
            "free_mib": {"type": "int", "default": 0},
            "alarm": {"type": "str", "choices": [alarms.FULL, alarms.CORRUPT]},
            "timeout": {"type": "int", "default": 120},
        },
        required_if=[("state", "learner", ["peer_urls"]), ("state", "leader", ["name"])],
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
