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
  contains:
    name:
      description: Name of the entry.
      type: str
      sample: apiserver
    path:
      description: The file, or C(host:port) for a certificate that is only served.
      type: str
      sample: /etc/kubernetes/pki/apiserver.crt
    key_path:
      description: File of the private key; empty if there is none.
      type: str
      sample: /etc/kubernetes/pki/apiserver.key
    form:
      description: V(certificate), V(kubeconfig), V(key), V(key_pair) or V(served). V(manifest) and V(clock) stand for a
        problem with a static pod manifest or with the node's clock.
      type: str
    managed_by:
      description: Who renews it, such as V(kubeadm), V(kubelet), V(etcd), or V(operator) for your own files.
      type: str
    mode:
      description: The file's permissions.
      type: str
      sample: "0644"
    owner:
      description: The file's owner.
      type: str
      sample: root
    group:
      description: The file's group.
      type: str
      sample: root
    verdict:
      description: V(ok), V(warning), V(critical), V(expired) or V(broken).
      type: str
      sample: warning
    reasons:
      description: The problems that led to the verdict.
      type: list
      elements: dict
      contains:
        id:
          description: Stable name of the problem.
          type: str
          sample: expires_soon
        level:
          description: The verdict that this problem alone would give.
          type: str
        message:
          description: What is wrong.
          type: str
        fix:
          description: What to do.
          type: str
    days_left:
      description: Whole days until expiry, negative afterwards; V(null) without a certificate.
      type: int
      sample: 20
    seconds_left:
      description: Seconds until expiry; V(null) without a certificate.
      type: float
    certificate:
      description: The certificate, or the first of a chain; V(null) if there is none. A Windows node reports only its
        subject, issuer and dates.
      type: dict
      contains:
        subject:
          description: Distinguished name of the subject.
          type: str
          sample: CN=kube-apiserver
        issuer:
          description: Distinguished name of the issuer.
          type: str
          sample: CN=kubernetes
        common_name:
          description: The subject's common name, which Kubernetes uses as the user name.
          type: str
        organizations:
          description: The subject's organizations, which Kubernetes uses as groups.
          type: list
          elements: str
        serial:
          description: Serial number, in hexadecimal.
          type: str
        dns_names:
          description: DNS names among the subject alternative names.
          type: list
          elements: str
        ip_addresses:
          description: IP addresses among the subject alternative names.
          type: list
          elements: str
        usages:
          description: Extended key usages.
          type: list
          elements: str
        is_ca:
          description: Whether it is a CA certificate.
          type: bool
        not_before:
          description: Start of its validity, in UTC.
          type: str
        not_after:
          description: Its expiry, in UTC.
          type: str
          sample: "2026-12-11T10:00:00Z"
        key_type:
          description: Algorithm of the public key.
          type: str
        key_bits:
          description: Size of the key.
          type: int
          sample: 2048
        signature_hash:
          description: Hash algorithm of the signature.
          type: str
        fingerprint:
          description: SHA-256 of the certificate.
          type: str
    served:
      description: The ports that should serve this certificate.
      type: list
      elements: dict
      contains:
        endpoint:
          description: Host and port.
          type: str
          sample: "192.0.2.11:6443"
        serial:
          description: Serial number of the served certificate; empty if none was received.
          type: str
        not_after:
          description: Expiry of the served certificate; empty if none was received.
          type: str
        matches:
          description: Whether the served certificate is the one on disk; V(null) if either is unknown.
          type: bool
        failure:
          description: Why no certificate was received; otherwise empty.
          type: str
verdict:
  description: The worst verdict, V(ok), V(warning), V(critical), V(expired) or V(broken).
  returned: always
  type: str
  sample: ok
counts:
  description: Number of entries by verdict.
  returned: always
  type: dict
  contains:
    ok:
      description: Entries without a problem.
      type: int
      sample: 22
    warning:
      description: Entries that expire within O(warning) or O(ca_warning), or have a minor problem.
      type: int
    critical:
      description: Entries that expire within O(critical), or have a serious problem.
      type: int
    expired:
      description: Entries that have expired.
      type: int
    broken:
      description: Entries that cannot be read or used.
      type: int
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
from ..module_utils._pki import check, issue, observe, policy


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
    issue.require_cryptography()
    result = check.check(module.params, clock.now())
    level = module.params["fail_on"]
    if level != "never" and policy.LEVELS.index(result["verdict"]) >= policy.LEVELS.index(level):
        raise KubeopsError("certificates need attention", check.summary(result, level), details=result)
    return {"changed": False, **result}


if __name__ == "__main__":
    main()
