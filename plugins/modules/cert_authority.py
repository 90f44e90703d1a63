#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The cert_authority module: creates a CA once; its key stays on the host."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cert_authority
short_description: Create a certificate authority (CA) on a host (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Creates a self-signed CA if there is none. It never replaces a CA, because every certificate that the CA signed
    would become invalid.
  - The key is generated on the host, stays there with mode 0600, and appears in no result.
    M(kubeops.cluster.cert_issue)
    signs with it.
requirements:
  - The Python library C(cryptography) on the host, 36 or newer.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.key_files
options:
  cert:
    description: Path of the CA certificate.
    type: path
    required: true
  key:
    description: Path of the CA key.
    type: path
    required: true
  common_name:
    description: Common name of the CA, for example C(etcd-ca).
    type: str
    required: true
  valid_for:
    description: How long a new CA is valid, as C(3650d), C(12h) or C(30m).
    type: str
    default: 3650d
  make:
    description:
      - Whether to create a missing CA. With V(false), a missing CA is refused (rule C(ca_missing)). Use that if other
        hosts have certificates of a CA that was lost.
    type: bool
    default: true
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, duration
from ..module_utils._core.module_call import run_module
from ..module_utils._pki import certificate_files, issue


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "cert": {"type": "path", "required": True},
            "key": {"type": "path", "required": True, "no_log": False},
            "common_name": {"type": "str", "required": True},
            "valid_for": {"type": "str", "default": "3650d"},
            "key_type": {"type": "str", "choices": list(issue.KEY_TYPES), "default": "rsa-2048", "no_log": False},
            "make": {"type": "bool", "default": True},
            "owner": {"type": "str", "default": ""},
            "group": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Read the CA, or create it if its certificate is missing and make is true."""
    params = module.params
    valid_for = duration.parse(params["valid_for"], "valid_for")
    # A key without a certificate was left by an interrupted run, and has signed nothing yet.
    missing = params["make"] and not Path(params["cert"]).exists()
    if missing and module.check_mode:
        return {"changed": True, "certificate": "", "not_after": ""}
    if missing:
        _make(params, valid_for)
    authority = certificate_files.read_authority(params["cert"], params["key"])
    return {
        "changed": missing,
        "certificate": authority.cert.decode("ascii"),
        "not_after": issue.validity(authority.cert)[1].isoformat(),
    }


def _make(params: dict[str, Any], valid_for: Any) -> None:
    key = issue.make_key(params["key_type"])
    certificate = issue.make_ca(key, params["common_name"], clock.now(), valid_for)
    owner = certificate_files.Owner(params["owner"], params["group"])
    certificate_files.write_authority(
        params["cert"], params["key"], certificate_files.Authority(certificate, key), owner
    )


if __name__ == "__main__":
    main()
