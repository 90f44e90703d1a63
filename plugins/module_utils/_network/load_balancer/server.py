# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and plans the state of one API server in a running haproxy (pure).

https://docs.haproxy.org/2.6/management.html#9.3 (show servers state, set server, show stat, shutdown sessions server)
"""

from __future__ import annotations

import csv
from collections.abc import Mapping
from dataclasses import dataclass

from ..._core.plan import Plan, Refused, Step
from .model import BACKEND

SHOW = f"show servers state {BACKEND}"
STATISTICS = "show stat"
READY, DRAIN, OBSERVED = "ready", "drain", "observed"
LAST_SERVER, UNKNOWN_SERVER = "load_balancer.last_server", "load_balancer.unknown_server"
NO_HAPROXY = "load_balancer.not_running"

# Fields of `show servers state`: operational state 2 means up. In the administrative state, 0x08 is a forced drain
# (0x10 an inherited one), and 0x01 and 0x02 are maintenance.
_UP = 2
_DRAINED = 0x08 | 0x10
_MAINTENANCE = 0x01 | 0x02 | 0x04


@dataclass(frozen=True)
class Server:
    """up: its health checks pass. drained, maintenance: the administrative state."""

    up: bool
    drained: bool = False
    maintenance: bool = False

    @property
    def serves(self) -> bool:
        """New connections may be sent to it."""
        return self.up and not self.drained and not self.maintenance


def parse(answer: str) -> dict[str, Server]:
    """Parse the response to SHOW: a version, a comment with the field names, and one line for each server."""
    lines = answer.strip().splitlines()
    names = next((line.lstrip("# ").split() for line in lines if line.startswith("# be_id")), [])
    rows = [dict(zip(names, line.split())) for line in lines if names and len(line.split()) >= len(names) > 1]
    return {row["srv_name"]: _server(row) for row in rows if row.get("be_name") == BACKEND}


def command(name: str, state: str) -> str:
    """The command that sets the server's state."""
    return f"set server {BACKEND}/{name} state {state}"


def close(name: str) -> str:
    """The command that closes the server's sessions."""
    return f"shutdown sessions server {BACKEND}/{name}"


def sessions(name: str, answer: str) -> int:
    """The server's open sessions, from the response to STATISTICS: a comment with the column names, then CSV."""
    rows = csv.DictReader(answer.lstrip("# ").splitlines())
    return sum(int(row["scur"] or 0) for row in rows if (row["pxname"], row["svname"]) == (BACKEND, name))


def plan(name: str, state: str, servers: Mapping[str, Server]) -> Plan:
    """Return the step to the state, or why it can't be taken."""
    server = servers.get(name)
    if server is None:
        return Plan(refusals=(_unknown(name, servers),))
    # Only an operator sets maintenance. Such a server gets no traffic, and its state is left unchanged.
    if server.maintenance or server.drained == (state == DRAIN):
        return _plan(server)
    if state == DRAIN and not any(other.serves for key, other in servers.items() if key != name):
        return Plan(refusals=(_last(name),))
    reason = "it is about to stop" if state == DRAIN else "it is still drained after its maintenance"
    return _plan(server, Step(state, name, reason))


def _plan(server: Server, *steps: Step) -> Plan:
    before = "maintenance" if server.maintenance else DRAIN if server.drained else READY
    return Plan(steps, before={"state": before}, after={"state": steps[0].action if steps else before})


def _server(row: Mapping[str, str]) -> Server:
    admin = int(row["srv_admin_state"])
    return Server(
        up=int(row["srv_op_state"]) == _UP, drained=bool(admin & _DRAINED), maintenance=bool(admin & _MAINTENANCE)
    )


def _unknown(name: str, servers: Mapping[str, Server]) -> Refused:
    return Refused(
        UNKNOWN_SERVER,
        f"haproxy has no server {name} in {BACKEND}; it has {', '.join(sorted(servers)) or 'none'}",
        "kubeops_node_name",
        "run the role load_balancer, which writes a server for every control plane",
    )


def _last(name: str) -> Refused:
    return Refused(
        LAST_SERVER,
        f"{name} is the only healthy API server behind this load balancer",
        "",
        "bring another API server back first",
    )
