#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Entry point of the module admin_certificate."""

from __future__ import annotations

DOCUMENTATION = r"""
module: admin_certificate
short_description: Sign a short-lived client certificate for helm (internal)
version_added: 1.1.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Signs a certificate for the user C(kubeops:helm) in the group C(kubeadm:cluster-admins). The private key stays on
    the controller.
  - Uses the cluster CA's key, and stores nothing. If the node cannot sign, as with an external CA, the module creates,
    approves and deletes a CertificateSigningRequest, also in check mode.
  - Run it on a control plane node.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  csr:
    description: Certificate signing request in PEM format.
    type: str
    required: true
  seconds:
    description: Lifetime of the certificate. Kubernetes requires at least 600.
    type: int
    default: 600
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

import sys
from datetime import timedelta
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, files, paths
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._kube import api
from ..module_utils._pki import certificate_files, issue
from ..module_utils._pki.access import cluster
from ..module_utils._pki.access.helm_user import HELM_USER


def sign(client: api.ApiClient, csr: str, span: timedelta) -> str:
    """Prefer the CA key: it needs neither a write to the cluster nor a controller manager."""
    try:
        authority = certificate_files.read_authority(paths.CA_CERT, paths.CA_KEY) if issue.HAS_CRYPTOGRAPHY else None
    except KubeopsError:  # an external CA
        authority = None
    if authority is None:
        return cluster.sign(client, csr, span)
    return issue.sign(csr.encode(), HELM_USER, authority.cert, authority.key, clock.now(), span).decode("ascii")


def run(module: AnsibleModule) -> dict[str, Any]:
    """Sign, if this node's API server is ready."""
    with api.admin() as client:
        client.require_healthy()
        return {
            "changed": False,
            "certificate": sign(client, module.params["csr"], timedelta(seconds=module.params["seconds"])),
            "ca": files.read_text(paths.CA_CERT) or "",
            "server": client.url,
            "python": sys.executable,
        }


def main() -> None:
    """Entry point."""
    options = {"csr": {"type": "str", "required": True}, "seconds": {"type": "int", "default": 600}}
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
