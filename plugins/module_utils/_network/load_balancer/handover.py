# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands virtual addresses over to other load balancers without interrupting requests in flight."""

from __future__ import annotations

import time
from collections.abc import Sequence

from ..._core import files
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._host.systemd.probe import read_units
from . import keepalived, probe
from .model import KEEPALIVED_CONFIG

SERVICE = "keepalived"
STOP_SECONDS = 60.0
# Time for requests in flight to finish. New connections are dropped meanwhile, and reach the next holder when TCP
# retransmits a second later.
REQUEST_SECONDS = 0.5
TABLE = "inet kubeops_handover"
# The kernel accepts new connections again after this time, even if this process dies.
_RULES = """add table {table}
add set {table} {family} {{ type {family}_addr; flags timeout; }}
add element {table} {family} {{ {addresses} }}
add chain {table} {family} {{ type filter hook input priority -150; }}
add rule {table} {family} {match} daddr @{family} tcp flags & (fin | syn | rst | ack) == syn drop
"""


def plan(runner: Runner) -> Plan:
    """Stop keepalived if it is running."""
    active = read_units(runner, [SERVICE])[SERVICE].active
    return Plan((Step("stop", SERVICE, "another load balancer takes the virtual address"),) if active else ())


def hand_over(runner: Runner) -> None:
    """Briefly block new connections, then stop keepalived."""
    own = probe.addresses(runner)
    held = [one.vip for one in keepalived.held(files.read_text(KEEPALIVED_CONFIG) or "") if one.vip in own]
    guarded = bool(held) and runner.which("nft") is not None
    if guarded:
        runner.run(["nft", "-f", "-"], stdin=rules(held), check=False)
        time.sleep(REQUEST_SECONDS)
    try:
        runner.run(["systemctl", "stop", SERVICE], timeout=STOP_SECONDS)
    finally:
        if guarded:
            runner.run(["nft", "delete", "table", *TABLE.split()], check=False)


def rules(addresses: Sequence[str]) -> str:
    """nft rules that block new connections to these addresses for ten seconds. Open connections are not affected."""
    families = {"ipv4": [one for one in addresses if ":" not in one], "ipv6": [one for one in addresses if ":" in one]}
    return "".join(
        _RULES.format(
            table=TABLE,
            family=family,
            match="ip6" if family == "ipv6" else "ip",
            addresses=", ".join(f"{address} timeout 10s" for address in found),
        )
        for family, found in families.items()
        if found
    )
