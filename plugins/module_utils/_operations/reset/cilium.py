# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what Cilium has attached to a machine and that outlives its pinned files.

It must go before the pinned maps. The kernel empties a map of tail calls with its last pin, and a program that is still
attached then drops every packet, SSH included: DROP_MISSED_TAIL_CALL in Cilium's bpf/lib/tailcall.h.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator

from ..._core.plan import Refused
from ..._core.runner import Runner

# Deleting a pinned link detaches its program: tcx, netkit, XDP, and the socket programs that translate Services.
LINKS = "/sys/fs/bpf/cilium"
MAPS = "/sys/fs/bpf/tc/globals/cilium_*"
# Before Linux 6.6, or with bpf.enableTCX off: Cilium's pkg/datapath/loader/tc.go.
_FILTER = re.compile(r"pref (\d+) bpf .*handle (\S+) cil(?:_|ium)")
# Those of its proxies: Cilium's pkg/proxy/routes.go. The local table's rule stays where Cilium has moved it.
_RULE = re.compile(r"^(\d+):\s+from all (fwmark \S+/0xf00) lookup (200[45])\b", re.MULTILINE)
_XDP_MODES = {1: "xdpdrv", 2: "xdpgeneric"}


def detaching(runner: Runner) -> Iterator[tuple[str, ...]]:
    """The commands that remove its tc filters, XDP programs and routing rules. Changes nothing."""
    qdiscs = runner.run(["tc", "qdisc", "show"]).stdout if runner.which("tc") else ""
    for interface in re.findall(r"^qdisc clsact \S+ dev (\S+)", qdiscs, re.MULTILINE):
        # Egress first: the replies to what it has masqueraded need the ingress program.
        for place in (("dev", interface, "egress"), ("dev", interface, "ingress")):
            for priority, handle in _FILTER.findall(runner.run(["tc", "filter", "show", *place], check=False).stdout):
                yield "tc", "filter", "delete", *place, "pref", priority, "handle", handle, "bpf"
    # A program that an older agent has attached has no link: Cilium's pkg/datapath/loader/xdp.go.
    for link in json.loads(runner.run(["ip", "-json", "link", "show"]).stdout or "[]"):
        for found in link.get("xdp", {}).get("attached", ()):
            if found.get("prog", {}).get("name") == "cil_xdp_entry" and found["mode"] in _XDP_MODES:
                yield "ip", "link", "set", "dev", link["ifname"], _XDP_MODES[found["mode"]], "off"
    for family in ("-4", "-6"):
        for priority, mark, table in _RULE.findall(runner.run(["ip", family, "rule"], check=False).stdout):
            # The rule goes last, because a repeated run finds the table by it.
            yield "ip", family, "route", "flush", "table", table
            yield "ip", family, "rule", "delete", "priority", priority, *mark.split(), "lookup", table


def refusals(paths: Iterable[str], *, has_tc: bool) -> Iterator[Refused]:
    """Without tc, the filters on the machine's own interfaces can be neither found nor removed (pure)."""
    if not has_tc and any("/cilium_calls_netdev_" in path for path in paths):
        yield Refused(
            "reset.tc_missing",
            "tc is not installed, and removing Cilium without it can cut the machine off the network",
            "",
            "install the package iproute-tc (iproute2 on Debian and Ubuntu), then run the playbook again",
        )
