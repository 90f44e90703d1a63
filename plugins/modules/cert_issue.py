#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cert_issue module, on the host that uses the certificates; the action plugin drives both hosts."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cert_issue
short_description: Issue and renew certificates with a CA on another host (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Issues certificates that are missing, wrong or about to expire. A certificate is wrong if its subject, SANs, usages,
    key or CA differ from the wanted ones.
  - This is an action plugin. Private keys are generated on the host that uses them and stay there, and the CA key stays
    on the CA host. Only certificate signing requests and certificates are copied.
  - If the CA host is unreachable, certificates are checked against the copy in O(authority.dest). The task warns if
    they are all good, and fails if one must be issued.
  - A new key is stored next to the current one (C(.new)) until its certificate has been issued and verified. Replaced
    files are backed up under C(/var/lib/kubeops/backups).
requirements:
  - The Python library C(cryptography) on both hosts, 36 or newer.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.key_files
options:
  authority:
    description: The CA, see M(kubeops.cluster.cert_authority).
    type: dict
    required: true
    suboptions:
      host:
        description: Inventory name of the host that holds the CA. It may be this host.
        type: str
        required: true
      cert:
        description: Path of the CA certificate on that host.
        type: path
        required: true
      key:
        description: Path of the CA key on that host.
        type: path
        required: true
      dest:
        description: Path for a copy of the CA certificate on this host. If empty, no copy is written.
        type: path
        default: ''
  certificates:
    description: The certificates that this host needs.
    type: list
    elements: dict
    required: true
    suboptions:
      cert:
        description: Path of the certificate, PEM, mode 0644.
        type: path
        required: true
      key:
        description: Path of the key, PEM, mode 0600.
        type: path
        required: true
      common_name:
        description: Common name of the subject.
        type: str
        required: true
      organizations:
        description: Organizations of the subject.
        type: list
        elements: str
        default: []
      dns_names:
        description: DNS subject alternative names.
        type: list
        elements: str
        default: []
      ip_addresses:
        description: IP address subject alternative names.
        type: list
        elements: str
        default: []
      usages:
        description: Extended key usages.
        type: list
        elements: str
        choices: [server, client]
        default: [client]
  valid_for:
    description: How long certificates are valid, as C(365d), C(12h) or C(30m). They never outlive the CA.
    type: str
    default: 365d
  renew_before:
    description: How long before expiry a certificate is renewed.
    type: str
    default: 30d
  ca_certificate:
    description: Set by the action plugin. The CA certificate; if empty, the one in O(authority.dest) is used.
    type: str
    default: ''
  plan_only:
    description: Set by the action plugin. Whether to plan only and change nothing.
    type: bool
    default: false
  signed:
    description: Set by the action plugin. The signed certificates, by path.
    type: dict
    default: {}
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._modules import cert_issue


def main() -> None:
    """Entry point."""
    run_module(AnsibleModule(cert_issue.OPTIONS, supports_check_mode=True), cert_issue.run)


if __name__ == "__main__":
    main()
