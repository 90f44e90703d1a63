#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that makes a host a running, voting etcd member."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_instance
short_description: Make a host a running member of its etcd cluster (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Bootstraps a cluster with one member. Other members join as learners, and are promoted once they have caught up.
    Restarts a member only if quorum permits, after transferring its leadership. Replaces a member that has lost its
    data.
  - State is read from the members and the data directory, so an interrupted run can be repeated.
  - kubeadm configures its first member to bootstrap a cluster. Once other members have joined and all are healthy, that
    member is restarted with a changed manifest, so that it cannot bootstrap a second cluster if it loses its data.
  - Run it on one host at a time, and stop after a failure. Only hosts whose RV(condition) is V(down) start together.
  - Refuses unsafe version changes. These are skipping a minor version, a minor version older than the cluster version,
    3.6 before every member has 3.5.32, 3.7 before every member has 3.6.11, 3.5.0 to 3.5.2, and 3.7 with experimental
    settings. For a member that has data but does not respond, the version of the binary in its unit counts.
  - See U(https://etcd.io/docs/v3.6/op-guide/runtime-configuration/).
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
options:
  state:
    description:
      - V(present) plans and applies the changes.
      - V(observed) changes nothing, but refuses an unsafe version. RV(condition) shows what to do next.
    type: str
    choices: [present, observed]
    default: present
  deployment:
    description: Whether etcd runs as a systemd unit or as a kubeadm static pod on this host.
    type: str
    choices: [systemd, static_pod]
    default: systemd
  name:
    description: Name of the member.
    type: str
    required: true
  address:
    description: IP address at which clients and peers reach the member.
    type: str
    required: true
  endpoints:
    description: Client URLs of all hosts that should be members, with or without this one.
    type: list
    elements: str
    required: true
  first:
    description:
      - Name of the member that bootstraps a new cluster. Empty if the cluster exists.
    type: str
    default: ''
  replace:
    description:
      - Whether to remove and re-add this host's member if it lost its data or is unhealthy, provided that quorum
        permits. Existing data is kept as C(member.<time>) in O(data_dir).
      - A healthy member is first compared with the others by the hash of all keys. It is replaced if a quorum of the
        voters has different data. It is kept, with a warning, if the data matches. If the comparison is not possible,
        the module refuses (C(etcd_content)).
      - A member whose O(address) or O(peer_port) has changed is replaced too. Without this option, it is refused
        (C(etcd_address_changed)).
      - A member that has continued alone after a restore is not replaced with the older data (C(etcd_split_brain)).
    type: bool
    default: false
  in_use:
    description:
      - Whether this host's API server is serving clients. If not, stacked etcd is restarted within seconds, together
        with the API server.
    type: bool
    default: true
  files:
    description:
      - The systemd unit file and the files that it reads. They are written when etcd is started or restarted. A member
        that runs with outdated files is restarted, provided that all other members are healthy.
      - If etcd fails to start with the new files, the previous files are restored and etcd is started with them. If it
        is only slow, it keeps running, and the next run waits for it again.
    type: list
    elements: dict
    default: []
    suboptions:
      path:
        description: Absolute path.
        type: path
        required: true
      content:
        description: The whole content.
        type: str
        required: true
      mode:
        description: Permissions, as octal digits in a string.
        type: str
        default: '0644'
  settings:
    description:
      - etcd settings, by environment variable name. Settings or values that O(binary) does not accept are refused
        (C(etcd_setting)).
    type: dict
    default: {}
  binary:
    description: Path of the etcd binary to run, if O(deployment) is V(systemd).
    type: path
    default: /usr/local/bin/etcd
  version:
    description: Version of O(binary), for check mode before it is installed. Any string that contains the version
      works.
    type: str
    default: ''
  data_dir:
    description: Data directory. For a static pod, the directory in its manifest is used.
    type: path
    default: /var/lib/etcd
  client_port:
    description: Port for clients.
    type: int
    default: 2379
  peer_port:
    description: Port for peers.
    type: int
    default: 2380
  ca_file:
    description: etcd CA certificate on this host.
    type: path
    default: /etc/kubernetes/pki/etcd/ca.crt
  cert_file:
    description: Client certificate, on this host.
    type: path
    default: /etc/kubernetes/pki/apiserver-etcd-client.crt
  key_file:
    description: Private key of the client certificate.
    type: path
    default: /etc/kubernetes/pki/apiserver-etcd-client.key
  timeout:
    description: Seconds that each step may take.
    type: int
    default: 180
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
condition:
  description:
    - The host's state before any change. V(settled) means that the member is in the desired state, and V(due) that it
      needs changes.
    - V(ill) means that the member is unhealthy. Handle it before members that are due.
    - V(down) means that etcd has data but is not running, and no member with quorum responds. Start all such hosts at
      the same time, because none becomes ready without quorum.
  returned: success
  type: str
"""

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._modules import etcd_instance


def main() -> None:
    """Entry point."""
    run_module(PrivateModule(etcd_instance.OPTIONS, supports_check_mode=True), etcd_instance.run)


if __name__ == "__main__":
    main()
