#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module runtime_restart."""

from __future__ import annotations

DOCUMENTATION = r"""
module: runtime_restart
short_description: Restart a container runtime and wait until the node works again (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Restarts systemd units in order, and waits until the CRI responds on their sockets. If a local API server responded
    before, it also waits for that. Containers keep running meanwhile, except in Docker Engine without
    C(live-restore).
  - It always restarts. M(kubeops.cluster.managed_files) tells whether a restart is due.
options:
  units:
    description: Units, in the order in which they are restarted.
    type: list
    elements: str
    required: true
  sockets:
    description: Unix sockets on which the CRI (C(runtime.v1)) must respond afterwards.
    type: list
    elements: path
    default: []
  url:
    description:
      - Health URL of the local API server. The HTTP statuses 200, 401 and 403 count as alive.
      - It is waited for only if it responded before the restart. Empty means none.
    type: str
    default: ''
  timeout:
    description: Total timeout in seconds.
    type: int
    default: 120
  configuration:
    description:
      - Options of M(kubeops.cluster.managed_files), whose files are written before the restart. If the node does not
        work afterwards, the previous files are restored, and the units are restarted again.
    type: dict
extends_documentation_fragment:
  - kubeops.cluster.attributes.changes
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan, Step
from ..module_utils._core.private_module import PrivateModule
from ..module_utils._core.runner import Runner
from ..module_utils._host.files.model import secret_texts
from ..module_utils._host.files.plan import diffs
from ..module_utils._host.files.transaction import Transaction
from ..module_utils._host.runtime.files import DOCKER_CONFIG
from ..module_utils._host.runtime.restart import Target, reconfigure, stops_containers, url_answers
from ..module_utils._modules import managed_files


def transaction_of(module: AnsibleModule) -> Transaction:
    """The files to write; none without the option configuration."""
    checked = ArgumentSpecValidator(managed_files.OPTIONS).validate(module.params["configuration"] or {"files": []})
    if checked.error_messages:
        raise KubeopsError("the option configuration is wrong", seen="; ".join(checked.error_messages))
    module.no_log_values.update(secret_texts(checked.validated_parameters["files"]))
    return Transaction.from_params(Runner(module), checked.validated_parameters)


def run(module: AnsibleModule) -> dict[str, Any]:
    """Restart and wait."""
    params = module.params
    target = Target(tuple(params["units"]), tuple(params["sockets"]), params["url"], float(params["timeout"]))
    plan = Plan(
        steps=tuple(Step("restart", unit, "asked for") for unit in target.units),
        before="",
        after="".join(f"restart {unit}\n" for unit in target.units),
    )
    transaction = transaction_of(module)
    changes = transaction.plan()
    result = Plan((*changes.steps, *plan.steps)).as_result() if changes.changed else plan.as_result()
    if changes.changed:
        result["diff"] = [*diffs(transaction.files, transaction.observed), {"prepared": plan.after}]
    if module.check_mode:
        down = target.url and not url_answers(target.url)  # the restart may be its repair
        new = next((file.content for file in transaction.files if file.path == DOCKER_CONFIG), "")
        result["stops_containers"] = not down and stops_containers(Runner(module), target, new)
    else:
        result["seconds"] = reconfigure(Runner(module), target, transaction, changes)
    return result


def main() -> None:
    module = PrivateModule(
        argument_spec={
            "units": {"type": "list", "elements": "str", "required": True},
            "sockets": {"type": "list", "elements": "path", "default": []},
            "url": {"type": "str", "default": ""},
            "timeout": {"type": "int", "default": 120},
            "configuration": {"type": "dict"},
        },
        supports_check_mode=True,
    )
    run_module(module, run)


if __name__ == "__main__":
    main()
