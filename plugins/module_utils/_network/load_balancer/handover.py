# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hands virtual addresses over to other load balancers without interrupting requests in flight."""

from __future__ import annotations

import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import timedelta

from ..._core import clock, files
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
BLOCK_SECONDS = 10
_RULES = """add table {table}
add set {table} {family} {{ type {family}_addr; flags timeout; }}
add element {table} {family} {{ {addresses} }}
add chain {table} {family} {{ type filter hook input priority -150; }}
add rule {table} {family} {scope}{match} daddr @{family} tcp flags & (fin | syn | rst | ack) == syn drop
"""


def plan(runner: Runner) -> Plan:
    """Stop keepalived if it is running."""
    active = read_units(runner, [SERVICE])[SERVICE].active
    return Plan((Step("stop", SERVICE, "another load balancer takes the virtual address"),) if active else ())


def hand_over(runner: Runner) -> None:
    """Briefly block new connections, then stop keepalived."""
    own = probe.addresses(runner)
    held = [
        instance.vip for instance in keepalived.held(files.read_text(KEEPALIVED_CONFIG) or "") if instance.vip in own
    ]
    with quiet(runner, held):
        runner.run(["systemctl", "stop", SERVICE], timeout=STOP_SECONDS)


@contextmanager
def quiet(runner: Runner, addresses: Sequence[str], *, except_local: bool = False) -> Iterator[None]:
    """Block new connections to these addresses, and let requests in flight end. except_local: not this node's own."""
    cleanup = _block(runner, addresses, except_local) if addresses else []
    if cleanup:
        time.sleep(REQUEST_SECONDS)
    try:
        yield
    finally:
        for command in cleanup:
            runner.run(command, check=False)


def _block(runner: Runner, addresses: Sequence[str], except_local: bool) -> list[list[str]]:
    """Return the commands that remove the rules. nft 1.0 crashes if a pod has created sets with a newer nft."""
    text = rules(addresses, except_local=except_local)
    if runner.which("nft") and runner.run(["nft", "-f", "-"], stdin=text, check=False).rc == 0:
        return [["nft", "delete", "table", *TABLE.split()]]
    until = f"{clock.now() + timedelta(seconds=BLOCK_SECONDS):%Y-%m-%dT%H:%M:%S}"
    cleanup = []
    for address in addresses:
        command = ["ip6tables" if ":" in address else "iptables", "--wait", "2", "-t", "mangle"]
        chain = ["INPUT", "!", "-i", "lo"] if except_local else ["INPUT"]
        rule = [*chain, "-d", address, "-p", "tcp", "--syn", "-m", "time", "--datestop", until, "-j", "DROP"]
        if runner.which(command[0]) and runner.run([*command, "-I", *rule], check=False).rc == 0:
            cleanup.append([*command, "-D", *rule])
    return cleanup


def rules(addresses: Sequence[str], *, except_local: bool = False) -> str:
    """nft rules that block new connections to these addresses for ten seconds. Open connections are not affected."""
    families = {
        "ipv4": [address for address in addresses if ":" not in address],
        "ipv6": [address for address in addresses if ":" in address],
    }
    return "".join(
        _RULES.format(
            table=TABLE,
            family=family,
            scope='iifname != "lo" ' if except_local else "",
            match="ip6" if family == "ipv6" else "ip",
            addresses=", ".join(f"{address} timeout {BLOCK_SECONDS}s" for address in found),
        )
        for family, found in families.items()
        if found
    )
