#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module load_balancer_server."""

from __future__ import annotations

DOCUMENTATION = r"""
module: load_balancer_server
short_description: Take one API server out of a running haproxy before it stops, and put it back (internal)
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Uses haproxy's admin socket on this load balancer. It changes no file, and does not reload haproxy.
  - A drained API server gets no new connections. Requests in flight have O(linger) seconds; then connections that are
    still open are closed, so that clients that keep theirs (kubelets, watches) go to another API server. Otherwise they
    would wait for an API server without etcd, and the node of a kubelet that waits for a minute becomes NotReady.
  - Refuses to drain the last healthy API server. A server that an operator has put into maintenance stays there.
  - haproxy forgets a drain when it is reloaded or restarted.
requirements:
  - a haproxy set up by M(kubeops.cluster.load_balancer)
options:
  name:
    description: Node name of the API server. Required unless O(state=observed).
    type: str
  state:
    description:
      - With C(drain), new connections go to the others.
      - With C(ready), it gets connections as soon as its health checks pass.
      - C(observed) changes nothing, and returns RV(drained).
    type: str
    choices: [drain, ready, observed]
    required: true
  linger:
    description:
      - Seconds until open connections are closed with O(state=drain), counted from this call, also where the server was
        drained before. A negative number leaves them open.
    type: int
    default: 3
  timeout:
    description: Seconds to wait, with O(state=ready), until health checks pass. A negative number does not wait.
    type: int
    default: 60
extends_documentation_fragment: kubeops.cluster.attributes.changes
seealso:
  - module: kubeops.cluster.load_balancer
"""

EXAMPLES = r"""
# Internal: see the roles and playbooks of this collection.
"""

RETURN = r"""
drained:
  description: Names of the API servers that are drained.
  returned: state is observed
  type: list
  elements: str
"""

import time
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.module_call import run_module
from ..module_utils._core.one_line import one_word
from ..module_utils._network.load_balancer import admin_socket, server
from ..module_utils._network.load_balancer.model import ADMIN_SOCKET

POLL_SECONDS = 0.2


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "name": {"type": "str"},
            "state": {"type": "str", "choices": [server.DRAIN, server.READY, server.OBSERVED], "required": True},
            "linger": {"type": "int", "default": 3},
            "timeout": {"type": "int", "default": 60},
        },
        required_if=[("state", server.DRAIN, ["name"]), ("state", server.READY, ["name"])],
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify."""
    if module.params["state"] == server.OBSERVED:
        return {"changed": False, "plan": [], "drained": [name for name, seen in observe().items() if seen.drained]}
    name, state = one_word("name", module.params["name"]), module.params["state"]
    planned = server.plan(name, state, observe())
    for refused in planned.refusals:
        raise refused.as_error()
    if module.check_mode:
        return planned.as_result()
    if planned.changed:
        answer = ask(server.command(name, state)).strip()
        if answer:
            raise KubeopsError(f"haproxy did not set {name} to {state}", seen=answer)
        if module.params["timeout"] >= 0:
            _wait(name, state, module.params["timeout"])
    if state == server.READY:
        return planned.as_result()
    if module.params["linger"] >= 0 and observe()[name].drained:
        _close(name, module.params["linger"])
    return {**planned.as_result(), "sessions": server.sessions(name, ask(server.STATISTICS))}


def observe() -> dict[str, server.Server]:
    """The API servers as the running haproxy sees them."""
    return server.parse(ask(server.SHOW))


def ask(command: str) -> str:
    """haproxy's response; raises KubeopsError if it is not running."""
    try:
        return admin_socket.ask(command)
    except OSError as error:
        raise Refusal(
            "haproxy's admin socket is not responding on this load balancer",
            seen=f"{ADMIN_SOCKET}: {error}",
            fix="start haproxy, or run the role load_balancer",
            rule=server.NO_HAPROXY if isinstance(error, (FileNotFoundError, ConnectionRefusedError)) else "",
        ) from error


def _wait(name: str, state: str, timeout: float) -> None:
    if not clock.until(lambda: _reached(observe()[name], state), timeout, POLL_SECONDS):
        raise KubeopsError(
            f"{name} did not become {state} behind this load balancer within {timeout:g} s",
            seen="its health checks fail" if state == server.READY else "haproxy still sends connections to it",
            fix=f"check the API server on {name}, and journalctl -u haproxy",
        )


def _close(name: str, linger: float) -> None:
    """Let requests in flight finish, then close the remaining sessions."""
    deadline = clock.monotonic() + linger
    while server.sessions(name, ask(server.STATISTICS)):
        if clock.monotonic() > deadline:
            ask(server.close(name))
            return
        time.sleep(POLL_SECONDS)


def _reached(seen: server.Server, state: str) -> bool:
    return seen.drained if state == server.DRAIN else seen.serves


if __name__ == "__main__":
    main()
