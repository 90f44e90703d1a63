# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The load balancers that all nodes have with kubeops_load_balancer: local, during the maintenance of a control plane.

They are called in parallel. Each serves only its own node, so one that is unreachable does not stop the maintenance:
its health checks notice when the API server stops.
"""

from __future__ import annotations

import json
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ansible import constants
from ansible.utils.display import Display

from ...module_utils._core import clock
from ...module_utils._core.errors import Refusal
from ...module_utils._core.finding import some
from ...module_utils._network.load_balancer import server
from ...module_utils._network.load_balancer.kind import LOCAL
from . import fan_out, observed
from .control_plane import GROUP, ControlPlanes
from .host import Host, unique

MODULE = "kubeops.cluster.load_balancer_server"
NO_WAIT = -1
RETURNED = ("failed", "rule", "msg", "sessions", "drained")
# These send no client to the API server: nodes that have not joined, and those with another tool's load balancer.
HARMLESS = (server.NO_HAPROXY, server.UNKNOWN_SERVER)

Results = Mapping[str, Mapping[str, Any]]
display = Display()


def in_use(host: Host) -> bool:
    """Whether each node has its own load balancer."""
    return bool(host.setting("kubeops_load_balancer") == LOCAL)


def hosts(host: Host) -> list[str]:
    """The nodes whose load balancer has more than one API server."""
    several = in_use(host) and len(host["groups"].get(GROUP) or ()) > 1
    return unique(host.group(GROUP), host.group("workers")) if several else []


@dataclass(frozen=True)
class LocalBalancers:
    """Does nothing in a cluster with another kind of load balancer."""

    nodes: ControlPlanes
    host: Host

    def drain(self, node: str, linger: float, patience: float | None) -> None:
        """Send no new connections to the node's API server, and close the open ones after `linger` seconds.

        patience: seconds to wait for nodes that see no other API server, before this refuses. None never refuses.
        """
        results: dict[str, Mapping[str, Any]] = {}

        def drained() -> bool:
            due = _cut_off(results) or hosts(self.host)
            results.update(self._call(due, name=node, state=server.DRAIN, linger=NO_WAIT))
            return not _cut_off(results)

        if not clock.until(drained, patience or 0.0) and patience is not None:
            self.restore(node, wait=False)
            raise Refusal(
                f"{node} is the only API server that some nodes can reach, so it cannot be taken out of service",
                f"the load balancers of {some(_cut_off(results))} have no other healthy backend",
                "check the other API servers and the network between them and these nodes, then run again",
                rule=server.LAST_SERVER,
            )
        _warn(results, f"keep using {node} until their health checks fail")
        busy = [name for name, result in results.items() if result.get("sessions")]
        if busy:
            time.sleep(linger)
            self._call(busy, name=node, state=server.DRAIN, linger=0)

    def restore(self, node: str, *, wait: bool) -> None:
        """Return the node's API server to all load balancers. wait: until their health checks pass."""
        results = self._call(hosts(self.host), name=node, state=server.READY, **({} if wait else {"timeout": NO_WAIT}))
        _warn(results, f"may not be using {node}. If they were unreachable, run create_cluster when they are back")

    def drained(self) -> set[str]:
        """The API servers that are drained on a control plane, or on another node of the play."""
        near = {*self.host.group(GROUP), *(self.host.get("ansible_play_hosts") or ())}
        results = self._call([name for name in hosts(self.host) if name in near], state=server.OBSERVED)
        return {name for result in results.values() for name in result.get("drained", ())}

    def _call(self, names: Sequence[str], **options: Any) -> Results:
        """Skips the workers that the run leaves out because they are down: each would cost a connection timeout."""
        down = observed.down(self.host.variables)
        due = [name for name in names if name not in down]
        return call_each(self.host, due, lambda name: self.nodes.run_on(name, MODULE, options))


def call_each(host: Host, names: Sequence[str], call: fan_out.Call) -> Results:
    """Call load balancers of any kind in parallel, and return their results of load_balancer_server."""

    def reduced(name: str) -> Mapping[str, Any]:
        result = call(name)
        # Through JSON, because Ansible's own types carry objects that cannot leave the process.
        plain: Mapping[str, Any] = json.loads(json.dumps({key: result[key] for key in RETURNED if key in result}))
        return plain

    return fan_out.each(names, reduced, int(host.get("ansible_forks") or constants.DEFAULT_FORKS))


def _cut_off(results: Results) -> list[str]:
    return [name for name, result in results.items() if result.get("rule") == server.LAST_SERVER]


def _warn(results: Results, consequence: str) -> None:
    failed = [name for name, result in results.items() if result.get("failed") and result.get("rule") not in HARMLESS]
    if failed:
        reason = results[failed[0]].get("msg")
        display.warning(f"The load balancers of {some(failed)} {consequence}. {failed[0]}: {reason}")
