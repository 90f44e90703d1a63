#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module api_probe."""

from __future__ import annotations

DOCUMENTATION = r"""
module: api_probe
short_description: Measure the availability of the API during maintenance (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Starts a test client on a control plane node, as a transient systemd unit. It reads and writes through the API ten
    times a second, each time over a new connection, and counts requests that fail or take more than five seconds. It
    stops after O(hours).
  - It also reads through the Service C(kubernetes) five times a second, if the node can reach it. Failures there are
    only reported.
  - It uses the Lease C(kubeops-api-probe) in kube-system, which is removed at the end.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
options:
  state:
    description:
      - V(started) starts a new count. V(running) resumes the current one, also after a reboot, with the current
        certificate from C(admin.conf). Both fail if no request succeeds within a minute.
      - V(asked) returns the statistics, and fails if the failures exceed O(budget) or if the client has stopped.
        V(stopped) does the same, and stops the client.
      - V(responding) fails unless all O(urls) respond within a minute, or at once in check mode.
    type: str
    choices: [started, running, asked, stopped, responding]
    required: true
  server:
    description: Endpoint to test, C(host:port). If empty, this node's own API server is used.
    type: str
    default: ''
  budget:
    description: How many requests may fail. A negative number accepts any count, and a client that has stopped.
    type: int
    default: -1
  urls:
    description: URLs of applications. After O(state=started), each gets one request a second, and must return 2xx.
    type: list
    elements: str
    default: []
  url_budget:
    description:
      - How many requests to each URL may fail. A negative number accepts any count.
      - While a URL fails, O(state=asked) waits until it recovers or exceeds this number.
    type: int
    default: -1
  hours:
    description: Hours after which the client stops.
    type: int
    default: 12
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

import inspect
import sys
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._health.api_probe import judge, program, unit


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "state": {
                "type": "str",
                "choices": ["started", "running", "asked", "stopped", "responding"],
                "required": True,
            },
            "server": {"type": "str", "default": ""},
            "budget": {"type": "int", "default": -1},
            "urls": {"type": "list", "elements": "str", "default": []},
            "url_budget": {"type": "int", "default": -1},
            "hours": {"type": "int", "default": 12},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Start, query or stop the probe. The cluster does not change, so no change is reported."""
    runner, params = Runner(module), module.params
    state = params["state"]
    if state == "responding":
        unit.require_responding(params["urls"], 0.0 if module.check_mode else unit.START_SECONDS)
        return {"changed": False}
    if module.check_mode:
        return {"changed": False, "account": {}, "blind": ""}
    if state in ("started", "running"):
        if state == "started":
            unit.forget(runner)
        if unit.active(runner):
            unit.take_identity()
        else:
            source = inspect.getsource(program)
            unit.start(runner, source, sys.executable, params["server"], params["hours"], params["urls"])
        return {"changed": False}
    if state == "asked":
        unit.await_urls(params["url_budget"])
    blind, account = unit.why_blind(runner), unit.account()
    if state == "stopped":
        unit.stop(runner)
        account = unit.account()
    judge.require_budget(account, params["budget"], blind)
    judge.require_url_budget(account, params["url_budget"], blind)
    return {"changed": False, "account": account, "blind": blind}


if __name__ == "__main__":
    main()
