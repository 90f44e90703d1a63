# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tell which cluster this is."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_identity
short_description: Identify a cluster before a destructive operation is confirmed (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Many clusters have kubeadm's default name, C(kubernetes). This module tells them apart by the API address, the CA
    certificate, the nodes and the age.
  - Queries a control plane node whose API server responds. If there is none, it reads the files of one, and the nodes
    are unknown.
options:
  name:
    description: Name of the cluster in its inventory, which has to be confirmed.
    type: str
    required: true
  offline:
    description: Set by the action. Whether only files are read.
    type: bool
    default: false
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
"""

EXAMPLES = r"""
- name: See which cluster this is
  kubeops.cluster.cluster_identity:
    name: production
  register: cluster
"""

RETURN = r"""
text:
  description: A summary, for use inside a sentence.
  returned: success
  type: str
  sample: the cluster production (API https://192.0.2.100:8443; ...; made on 2026-03-01, 296 days ago; nodes cp1, w1)
api:
  description: URL of the API. Empty if it is unknown.
  returned: success
  type: str
  sample: https://192.0.2.100:8443
ca_fingerprint:
  description: SHA-256 fingerprint of the CA's certificate.
  returned: success
  type: str
made_at:
  description: When the cluster was created, from its first namespace, or from its CA if no API server responds.
  returned: success
  type: str
  sample: "2026-03-01T10:00:00Z"
nodes:
  description: Names of the nodes. Empty if no API server responds.
  returned: success
  type: list
  elements: str
  sample: [cp1, w1]
uid:
  description: UID of the namespace kube-system. Empty if no API server responds.
  returned: success
  type: str
  version_added: 1.1.0
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.module_call import run_module
from ..module_utils._kubeadm import identity


def run(module: AnsibleModule) -> dict[str, Any]:
    """Return the cluster's identity."""
    found = identity.observe(module.params["name"], offline=module.params["offline"])
    text = found.text(clock.now())
    return {"changed": False, **found.as_dict(), "text": text, "warnings": found.warnings()}


def main() -> None:
    """Entry point."""
    options = {"name": {"type": "str", "required": True}, "offline": {"type": "bool", "default": False}}
    run_module(AnsibleModule(options, supports_check_mode=True), run)


if __name__ == "__main__":
    main()
