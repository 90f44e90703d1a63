#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cert_sign module: signs CSRs on the host that has the CA."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cert_sign
short_description: Sign certificate signing requests (CSRs) with a CA on this host (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - The part of M(kubeops.cluster.cert_issue) that runs on the CA host. Only CSRs and certificates are transferred;
    private keys stay where they were generated.
  - Refuses a CSR whose subject or subject alternative names differ from the ones given with it.
requirements:
  - The Python library C(cryptography) on the host, 36 or newer.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  cert:
    description: Path of the CA certificate. If the file contains several, the first one signs.
    type: path
    required: true
  key:
    description: Path of the CA key.
    type: path
    required: true
  requests:
    description: The CSRs to sign. If empty, only the CA certificate is returned.
    type: list
    elements: dict
    default: []
    suboptions:
      csr:
        description: The CSR, as PEM.
        type: str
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
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, duration
from ..module_utils._core.module_call import run_module
from ..module_utils._pki import argspec, certificate_files, issue


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "cert": {"type": "path", "required": True},
            "key": {"type": "path", "required": True, "no_log": False},
            "requests": {
                "type": "list",
                "elements": "dict",
                "default": [],
                "options": {"csr": {"type": "str", "required": True}, **argspec.LEAF},
            },
            "valid_for": {"type": "str", "default": "365d"},
        },
        supports_check_mode=True,
    )
    run_module(module, sign)


def sign(module: AnsibleModule) -> dict[str, Any]:
    """Sign all or nothing."""
    params = module.params
    valid_for = duration.parse(params["valid_for"], "valid_for")
    authority = certificate_files.read_authority(params["cert"], params["key"])
    requests = [] if module.check_mode else params["requests"]
    signed = [
        issue.sign(
            entry["csr"].encode(), argspec.leaf(entry), authority.cert, authority.key, clock.now(), valid_for
        ).decode("ascii")
        for entry in requests
    ]
    return {"changed": bool(signed), "ca_certificate": authority.cert.decode("ascii"), "certificates": signed}


if __name__ == "__main__":
    main()
