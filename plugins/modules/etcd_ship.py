#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that uploads an etcd snapshot to remote targets."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_ship
short_description: Upload an etcd snapshot to SSH hosts and S3 buckets
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Copies a snapshot and its manifest from the node to other hosts over SSH, and to S3-compatible buckets. Then applies
    the retention there. Untested snapshots are counted separately, and never displace tested ones.
  - A copy gets its final name only when it is complete. Its size is compared; S3 also compares the content with the
    signed hash. Older snapshots are removed only after that.
  - The node uploads directly, so that the timer of the etcd_backup role works without a controller.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.etcd_retention
options:
  path:
    description: Path of a snapshot taken by M(kubeops.cluster.etcd_snapshot).
    type: path
    required: true
  targets:
    description: Backup targets. If one fails, the others are still tried.
    type: list
    elements: dict
    default: []
    suboptions:
      type:
        description:
          - V(ssh) needs O(targets[].host), O(targets[].user), O(targets[].directory), O(targets[].key_file) and
            O(targets[].host_key), and the OpenSSH client on the node. The account may be confined to sftp.
          - V(s3) needs O(targets[].endpoint), O(targets[].bucket), O(targets[].access_key) and O(targets[].secret_key).
        type: str
        choices: [ssh, s3]
        required: true
      retention:
        description: Retention at this target. Defaults to O(retention).
        type: dict
        default: {}
        suboptions:
          manual: &rule
            description: Retention rule for this class.
            type: dict
            suboptions:
              count:
                description: Number of snapshots to keep.
                type: int
              days:
                description: Maximum age in days.
                type: float
          hourly: *rule
          daily: *rule
          weekly: *rule
      host:
        description: Name or address of the host.
        type: str
      port:
        description: SSH port.
        type: int
        default: 22
      user:
        description: SSH user.
        type: str
      directory:
        description: Directory on the host. It is created if it is missing.
        type: str
      key_file:
        description: Private key on the node.
        type: path
      host_key:
        description:
          - The host's public key, such as C(ssh-ed25519 AAAA...) from its C(/etc/ssh/ssh_host_ed25519_key.pub). The
            connection fails if the host presents another key.
        type: str
      endpoint:
        description: URL of the storage without the bucket. Only C(https), except on the loopback address.
        type: str
      region:
        description: Region that requests are signed for.
        type: str
        default: us-east-1
      bucket:
        description: Name of an existing bucket. A folder after it, as in V(backups/production), goes before the prefix.
        type: str
      prefix:
        description: Prefix of the object keys.
        type: str
        default: ''
      access_key:
        description: Access key ID.
        type: str
      secret_key:
        description: The secret access key.
        type: str
      ca_file:
        description: The endpoint's CA certificate, a PEM file on the node. Defaults to the system trust store.
        type: path
      ca:
        description: The same as PEM text, so that no file is needed on the nodes or the controller.
        type: str
        version_added: 1.2.0
      session_token:
        description: The session token of temporary credentials.
        type: str
        version_added: 1.2.0
      addressing:
        description: Whether the bucket is in the URL's path, or in its host name (virtual-hosted style).
        type: str
        choices: [path, virtual]
        default: path
        version_added: 1.2.0
      proxy:
        description:
          - The HTTP proxy for this bucket, such as C(http://proxy.example.com:3128), with a user and password if
            needed. An empty string means a direct connection. If it is not set, O(https_proxy) applies.
        type: str
        version_added: 1.2.0
  https_proxy:
    description:
      - The HTTP proxy for buckets without O(targets[].proxy). If it cannot reach one, the node connects directly.
      - Defaults to the environment variable of this name.
    type: str
    version_added: 1.2.0
  no_proxy:
    description:
      - Comma-separated hosts, domains and networks that bypass O(https_proxy).
      - Defaults to the environment variable of this name.
    type: str
    version_added: 1.2.0
"""

EXAMPLES = r"""
- name: Upload the snapshot to an SSH host and to a bucket
  kubeops.cluster.etcd_ship:
    path: "{{ taken.snapshot }}"
    targets:
      - type: ssh
        host: vault.example.com
        user: backup
        directory: etcd/production
        key_file: /etc/kubeops/backup_ed25519
        host_key: ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl
      - type: s3
        endpoint: https://s3.eu-central-1.amazonaws.com
        region: eu-central-1
        bucket: example-etcd
        prefix: production
        access_key: AKIAIOSFODNN7EXAMPLE
        secret_key: "{{ vaulted_secret_key }}"
        retention:
          daily: {count: 31}
"""

RETURN = r"""
shipped:
  description: One entry for each target, with the snapshots pruned there and the duration.
  returned: success, not in check mode
  type: list
  elements: dict
  sample: [{"target": "s3://example-etcd/production", "pruned": [], "seconds": 1.2}]
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._etcd.argspec import RETENTION
from ..module_utils._etcd.ship import argspec, ship
from ..module_utils._etcd.ship.proxy import Proxy


def run(module: AnsibleModule) -> dict[str, Any]:
    """Ship to every target."""
    params = module.params
    places = ship.places(params["targets"], params["retention"], "", Runner(module), Proxy.of(params))
    if module.check_mode:
        for place in places:
            place.target.check()
        return {"changed": bool(places)}
    return {"changed": bool(places), "shipped": ship.ship(params["path"], places)}


def main() -> None:
    """Entry point."""
    options = {
        "path": {"type": "path", "required": True},
        "targets": argspec.TARGETS,
        "retention": RETENTION,
        "https_proxy": {"type": "str", "no_log": True},
        "no_proxy": {"type": "str"},
    }
    run_module(PrivateModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
