#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubelet_client module, on the node; the action plugin has a control plane sign the certificate."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubelet_client
short_description: Recover a kubelet whose client certificate rotation failed (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Issues a new kubelet client certificate if the current one has expired, is missing, or does not match the CA or its
    key. Then points C(kubelet.conf) at the file that the kubelet rotates, and restarts the kubelet. A valid certificate
    is left unchanged.
  - Refuses if the certificate belongs to a node other than O(node_name).
  - Removes a self-signed kubelet serving certificate that expires soon, so that the kubelet generates a new one. Only
    warns if the kubelet did not generate that certificate. A certificate that is set in the kubelet configuration is
    ignored.
  - This is an action plugin. The key is generated on the node and stays there; a control plane node that has the CA key
    signs the request. No API server is needed, except for O(wait_ready). If no control plane node has the CA key, it
    refuses kubelets that need a new client certificate, and still does everything else.
  - Replaced files are backed up under C(/var/lib/kubeops/backups).
  - Automates the steps in
    U(https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/troubleshooting-kubeadm/#kubelet-client-cert).
requirements:
  - The Python library C(cryptography) on the node and on the control planes, 36 or newer.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  node_name:
    description: Name of the Node object.
    type: str
    required: true
  server:
    description: API server URL for a new C(kubelet.conf). If empty, the URL in the current file is kept.
    type: str
    default: ''
  renew_before:
    description:
      - How long before expiry the client certificate is replaced. A duration (V(1d)), a percentage of its lifetime
        (V(5%)), or both separated by a comma, in which case the smaller applies.
    type: str
    default: 1d,5%
  serving_renew_before:
    description: How long before expiry a self-signed serving certificate is replaced, in the same format.
    type: str
    default: 30d,10%
  serving_only:
    description: Whether to handle only the self-signed serving certificate. This needs no control plane node.
    type: bool
    default: false
  valid_for:
    description: How long the new certificate is valid. It never outlives the CA.
    type: str
    default: 365d
  wait_ready:
    description: Whether to wait until the node is Ready.
    type: bool
    default: true
  timeout:
    description: Seconds to wait for the node to become Ready.
    type: float
    default: 120.0
  ca_certificate:
    description: Set by the action plugin. The cluster CA certificate.
    type: str
    default: ''
  signed:
    description: Set by the action plugin. The signed client certificate.
    type: str
    default: ''
  no_signer:
    description: Set by the action plugin. Why no control plane node can sign.
    type: str
    default: ''
attributes:
  diff_mode:
    details: The plan lists each file with its reason.
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, duration
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import refuse
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import kubelet_identity, kubelet_repair
from ..module_utils._pki import policy


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "node_name": {"type": "str", "required": True},
            "server": {"type": "str", "default": ""},
            "renew_before": {"type": "str", "default": "1d,5%"},
            "serving_renew_before": {"type": "str", "default": "30d,10%"},
            "serving_only": {"type": "bool", "default": False},
            "valid_for": {"type": "str", "default": "365d"},
            "wait_ready": {"type": "bool", "default": True},
            "timeout": {"type": "float", "default": 120.0},
            "ca_certificate": {"type": "str", "default": ""},
            "signed": {"type": "str", "default": ""},
            "no_signer": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe and plan, then return a CSR or act."""
    params = module.params
    duration.parse(params["valid_for"], "valid_for")
    wanted = _wanted(params)
    if params["serving_only"]:
        planned = kubelet_identity.plan_serving(kubelet_repair.observe(), wanted.serving_renew_before, clock.now())
    else:
        planned = kubelet_identity.plan(kubelet_repair.observe(), wanted, clock.now())
    refuse((*planned.refusals, *kubelet_identity.unsignable(planned, wanted.node_name, params["no_signer"])))
    if module.check_mode or not planned.changed:
        return {**planned.as_result(), "request": ""}
    if kubelet_identity.needs_signature(planned) and not params["signed"]:
        return {**planned.as_result(), "request": kubelet_repair.request(wanted)}
    kubelet_repair.act(Runner(module), planned, wanted, params["signed"].encode())
    if params["wait_ready"]:
        kubelet_repair.wait_until_ready(params["timeout"])
    return {**planned.as_result(), "request": ""}


def _wanted(params: dict[str, Any]) -> kubelet_identity.Wanted:
    before, serving = (policy.threshold(params[name], name) for name in ("renew_before", "serving_renew_before"))
    return kubelet_identity.Wanted(
        params["node_name"], params["ca_certificate"].encode(), before, params["server"], serving
    )


if __name__ == "__main__":
    main()
