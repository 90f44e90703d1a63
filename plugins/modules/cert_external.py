#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module cert_external."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cert_external
short_description: Renew certificates with an external CA (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - For control planes without C(ca.key). For every certificate that is due, V(requested) generates a key and a
    certificate signing request (CSR) with the same subject and names. It writes the CSR to the controller, as
    C(HOST/NAME.csr) in O(directory).
  - The key stays on the node, below C(/etc/kubernetes/pki/requests), until its certificate is installed.
  - V(installed) reads C(HOST/NAME.crt) from there, as PEM or DER. Each must match the key, subject, names and usages of
    its CSR, be signed by a CA that the cluster trusts, and be valid for O(valid_for_at_least). If any check fails, or a
    file on the node is a symbolic link, nothing is replaced.
  - Then components that read their certificate only at their start are restarted, and every port must serve the new
    one.
  - Certificates whose CA has its key on the node are left to M(kubeops.cluster.cert_renew).
  - See U(https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/#external-ca-mode).
requirements:
  - The Python library C(cryptography) on the node, 36 or newer.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  state:
    description: Generate CSRs, or install the signed certificates.
    type: str
    choices: [requested, installed]
    required: true
  directory:
    description: Directory on the controller that requests are written to and certificates are read from.
    type: path
    required: true
  select:
    description: Request what is due, or everything.
    type: str
    choices: [due, all]
    default: due
  names:
    description:
      - Only these, by the names of C(kubeadm certs renew). Empty means every one. A missing C(admin.conf) or
        C(super-admin.conf) is skipped (RV(named)).
    type: list
    elements: str
    default: []
  renew_before:
    description: How long before its expiry a certificate is due, as C(60d) or C(12h).
    type: str
    default: 60d
  valid_for_at_least:
    description: Certificates that expire sooner are refused.
    type: str
    default: 30d
  api_required:
    description:
      - Whether the API must respond, and the other control planes must be ready, before certificates are installed. If
        the cluster is down because they expired, set it to false and install on all control planes at once.
    type: bool
    default: true
  signed:
    description: Internal. The action plugin passes the signed certificates in it.
    type: dict
    default: {}
attributes:
  diff_mode:
    details: The plan names each certificate and why.
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
named:
  description:
    - For each of O(names), whether it is on this node. C(admin.conf) and C(super-admin.conf) need not be on every
      control plane, and are skipped if they are missing.
  returned: with O(state=requested)
  type: dict
  sample: {"super-admin.conf": true}
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, duration
from ..module_utils._core.errors import Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, refuse
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import journal
from ..module_utils._operations.renewal import external, renew, renewal
from ..module_utils._pki import backup

EVERYTHING_OVER = (
    "run again with external_ca_api_required=false; if the whole cluster is down, include all control plane nodes"
)
LOCK_SECONDS = 300


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["requested", "installed"], "required": True},
            "directory": {"type": "path", "required": True},
            "select": {"type": "str", "choices": ["due", "all"], "default": "due"},
            "names": {"type": "list", "elements": "str", "default": []},
            "renew_before": {"type": "str", "default": "60d"},
            "valid_for_at_least": {"type": "str", "default": "30d"},
            "api_required": {"type": "bool", "default": True},
            "signed": {"type": "dict", "default": {}},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Request or install."""
    with journal.exclusive(LOCK_SECONDS):
        runner = Runner(module)
        return _request(module, runner) if module.params["state"] == "requested" else _install(module, runner)


def _request(module: AnsibleModule, runner: Runner) -> dict[str, Any]:
    """The requests go to the action, which compares them with what the controller has."""
    params = module.params
    requested = renewal.RenewalRequest(
        params["select"], tuple(params["names"]), duration.parse(params["renew_before"], "renew_before")
    )
    observed = renew.observe(runner)
    found = observed.found
    planned = external.plan_requests(found, requested, clock.now())
    refuse(planned.refusals)
    due = [leaf for leaf in found if leaf.entry.name in {step.target for step in planned.steps}]
    fresh = {leaf.entry.name for leaf in due if external.waiting(leaf) is None}
    handed = [leaf for leaf in due if not (module.check_mode and leaf.entry.name in fresh)]
    requests = {leaf.entry.name: external.request(leaf).decode("ascii") for leaf in handed}
    steps = Plan(tuple(step for step in planned.steps if step.target in fresh), warnings=planned.warnings)
    named = renew.named(observed, requested.names)
    return {**steps.as_result(), "named": named, "requests": requests, "backup": "", "served": []}


def _install(module: AnsibleModule, runner: Runner) -> dict[str, Any]:
    least = duration.parse(module.params["valid_for_at_least"], "valid_for_at_least")
    signed = {name: external.clean(answer) for name, answer in module.params["signed"].items()}
    observed = renew.observe(runner)
    planned = external.plan_install(observed.found, signed, clock.now(), least)
    _refuse_all(planned)
    restarts = renewal.restarts(observed.found, observed.components, {step.target for step in planned.steps})
    whole = Plan((*planned.steps, *restarts))
    live = module.params["api_required"]
    if whole.changed and live:
        renew.require_spare(restarts, renewal.over(observed.found, clock.now()), EVERYTHING_OVER)
    if module.check_mode or not whole.changed:
        return {**whole.as_result(), "backup": "", "served": []}
    saved = backup.save()
    for leaf in [
        candidate for candidate in observed.found if candidate.entry.name in {step.target for step in planned.steps}
    ]:
        external.install(leaf, signed[leaf.entry.name])
    now = renew.observe(runner)
    renew.restart(runner, renewal.restarts(now.found, now.components))
    timeout = renew.SERVED_TIMEOUT if live else renew.RECOVERY_TIMEOUT
    served = renew.wait_until_served(now.found, timeout, external.AT_ONCE)
    return {**whole.as_result(), "backup": saved, "served": served}


def _refuse_all(planned: Plan) -> None:
    """Report all problems at once, since every new signature needs the external CA."""
    if planned.refusals:
        first = planned.refusals[0]
        evidence = "; ".join(refused.evidence for refused in planned.refusals)
        raise Refusal("the signed certificates cannot be installed", evidence, first.fix, rule=first.rule)


if __name__ == "__main__":
    main()
