#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cert_check module."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cert_check
short_description: Check the expiry and validity of every certificate on a node
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Finds the node's certificates from its static pods and its kubelet. These are kubeadm's certificates and
    kubeconfigs, the kubelet client and serving certificates, the etcd and front proxy certificates, and the service
    account key pair.
  - For each, checks the expiry, private key, CA, usages, subject alternative names (SANs) and file permissions, and
    whether the served certificate is the one on disk. Every certificate in a chain or bundle is checked.
  - Needs no API server and works when everything has expired. An unreadable file is a finding.
requirements:
  - The Python library C(cryptography) on the node, 36 or newer.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  warning:
    description:
      - Time before expiry at which the verdict becomes V(warning). A duration (V(30d), V(12h), V(30m)), a percentage of
        the lifetime (V(10%)), or both separated by a comma, in which case the smaller applies.
    type: str
    default: 30d,10%
  critical:
    description: Time before expiry at which the verdict becomes V(critical), in the same format as O(warning).
    type: str
    default: 7d,3%
  ca_warning:
    description:
      - Replaces O(warning) for CAs, because rotating a CA takes planning. M(kubeops.cluster.ca_rotation) has the same
        default. Certificates that expire together with their CA get this warning too, because only a new CA can extend
        them.
    type: str
    default: 365d,10%
  groups:
    description:
      - Inventory groups of the host. A missing file that a host in these groups needs is a finding. If empty, the
        expected files are derived from what runs on the host.
    type: list
    elements: str
    choices: [control_plane, workers, etcd]
    default: []
  paths:
    description:
      - Additional files, globs and directories. The type of a file is detected from its content. A certificate is
        compared with the key next to it (C(tls.key) for C(tls.crt), C(member-key.pem) for C(member.pem), C(privkey.pem)
        for C(fullchain.pem)). For a key without a certificate, only the permissions are checked.
      - A directory is searched for C(.crt), C(.cer), C(.pem), C(.key), C(.conf), C(.kubeconfig) and C(.kube/config)
        without following links. Other files in directories and globs are ignored. Findings are a missing file, a glob
        without a match, a directory without any of these files, and whatever cannot be read.
    type: list
    elements: str
    default: []
  endpoints:
    description:
      - Additional TLS services, as C(host:port). Their certificate must be valid for the host as it is written here,
        and must not expire soon. Its CA is not checked.
    type: list
    elements: str
    default: []
  api_server_names:
    description: Additional SANs (names and IP addresses) that the API server certificate must have.
    type: list
    elements: str
    default: []
  node_addresses:
    description:
      - Addresses of the node. The kubelet's serving certificate must have them if the cluster signed it. Host names are
        ignored.
    type: list
    elements: str
    default: []
  served:
    description: Whether to connect to the ports and check the certificates that they serve.
    type: bool
    default: true
  timeout:
    description: Timeout for each port, in seconds.
    type: float
    default: 3.0
  reference_time:
    description:
      - Reference time in seconds since the epoch, to compare the node's clock with. V(0) disables the comparison.
    type: float
    default: 0.0
  max_clock_offset:
    description:
      - Allowed difference in seconds between the node's clock and O(reference_time). A larger one adds a V(critical)
        entry named C(clock).
    type: float
    default: 60.0
  fail_on:
    description: Fail if a verdict is this or worse.
    type: str
    choices: [never, warning, critical, expired, broken]
    default: never
"""

EXAMPLES = r"""
- name: Check every certificate of the node
  kubeops.cluster.cert_check:
  register: certificates

- name: Fail a week before any expiry, including users' kubeconfigs and the load balancer's certificate
  kubeops.cluster.cert_check:
    critical: 7d
    fail_on: critical
    paths: [/home/*/.kube/config, /etc/haproxy/certs]
"""

RETURN = r"""
certificates:
  description: Everything found, unreadable files first, then sorted by expiry.
  returned: always
  type: list
  elements: dict
  sample:
    - name: apiserver
      path: /etc/kubernetes/pki/apiserver.crt
      key_path: /etc/kubernetes/pki/apiserver.key
      form: certificate
      managed_by: kubeadm
      mode: "0644"
      owner: root
      group: root
      verdict: warning
      reasons:
        - {id: expires_soon, level: warning, message: the certificate expires in 20 days, fix: renew the certificate}
      days_left: 20
      seconds_left: 1728000.0
      certificate: {subject: CN=kube-apiserver, serial: 4f1a}
      served:
        - {endpoint: "192.0.2.11:6443", serial: 4f1a, not_after: "2026-12-11T10:00:00Z", matches: true, failure: ""}
verdict:
  description: The worst verdict, V(ok), V(warning), V(critical), V(expired) or V(broken).
  returned: always
  type: str
  sample: ok
counts:
  description: Number of entries by verdict.
  returned: always
  type: dict
  sample: {ok: 22, warning: 0, critical: 0, expired: 0, broken: 0}
clock_offset:
  description: Seconds that the node's clock is ahead of O(reference_time); V(null) without a reference time.
  returned: always
  type: float
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._pki import check, load, observe, policy


def main() -> None:
    """Parse options and run."""
    spec = {
        "warning": {"type": "str", "default": "30d,10%"},
        "critical": {"type": "str", "default": "7d,3%"},
        "ca_warning": {"type": "str", "default": "365d,10%"},
        "groups": {"type": "list", "elements": "str", "choices": list(observe.GROUPS), "default": []},
        "paths": {"type": "list", "elements": "str", "default": []},
        "endpoints": {"type": "list", "elements": "str", "default": []},
        "api_server_names": {"type": "list", "elements": "str", "default": []},
        "node_addresses": {"type": "list", "elements": "str", "default": []},
        "served": {"type": "bool", "default": True},
        "timeout": {"type": "float", "default": 3.0},
        "reference_time": {"type": "float", "default": 0.0},
        "max_clock_offset": {"type": "float", "default": 60.0},
        "fail_on": {"type": "str", "choices": ["never", *policy.LEVELS[1:]], "default": "never"},
    }
    run_module(AnsibleModule(argument_spec=spec, supports_check_mode=True), examine)


def examine(module: AnsibleModule) -> dict[str, Any]:
    """Check the certificates, and fail if a verdict reaches fail_on."""
    if not load.HAS_CRYPTOGRAPHY:
        raise KubeopsError(
            "the Python library cryptography is missing on this node",
            fix="install python3-cryptography (the node_prep role installs it)",
        )
    result = check.check(module.params, clock.now())
    level = module.params["fail_on"]
    if level != "never" and policy.LEVELS.index(result["verdict"]) >= policy.LEVELS.index(level):
        raise KubeopsError("certificates need attention", check.summary(result, level), details=result)
    return {"changed": False, **result}


if __name__ == "__main__":
    main()
