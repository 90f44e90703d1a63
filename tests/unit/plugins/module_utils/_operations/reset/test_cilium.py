# SPDX-License-Identifier: GPL-3.0-or-later
"""What Cilium has attached is told from what others have, and is removed before its maps."""

from __future__ import annotations

import json
from collections.abc import Sequence
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import network_leftovers
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import act, cilium

# The formats are those of iproute2 6.1.0.
QDISCS = "qdisc noqueue 0: dev lo root refcnt 2 \nqdisc clsact ffff: dev eth0 parent ffff:fff1 \n"
FILTER = "filter protocol all pref 1 bpf chain 0 \nfilter protocol all pref 1 bpf chain 0 handle 0x1 {} direct-action\n"
EGRESS, LINKS = "tc filter show dev eth0 egress", "ip -json link show"


def xdp(name: str) -> str:
    return json.dumps([{"ifname": "eth0", "xdp": {"attached": [{"mode": 2, "prog": {"id": 7, "name": name}}]}}])


def machine(answers: dict[str, str]) -> Any:
    """Commands change nothing on it."""

    def run(argv: Sequence[str], **__: object) -> SimpleNamespace:
        return SimpleNamespace(stdout={"tc qdisc show": QDISCS, **answers}.get(" ".join(argv), ""), stderr="")

    return SimpleNamespace(run=run, which=str)


@pytest.mark.parametrize(
    ("command", "output", "expected"),
    [
        (EGRESS, FILTER.format("cil_to_netdev-eth0"), ["tc filter delete dev eth0 egress pref 1 handle 0x1 bpf"]),
        (EGRESS, FILTER.format("other:[*fsobj]"), []),
        (LINKS, xdp("cil_xdp_entry"), ["ip link set dev eth0 xdpgeneric off"]),
        (LINKS, xdp("other"), []),
        (
            "ip -6 rule",
            "9:\tfrom all fwmark 0x200/0xf00 lookup 2004\n100:\tfrom all lookup local\n",
            ["ip -6 route flush table 2004", "ip -6 rule delete priority 9 fwmark 0x200/0xf00 lookup 2004"],
        ),
        ("ip -4 rule", "9:\tfrom 192.0.2.1 lookup 2004\n", []),
    ],
)
def test_only_what_is_ciliums_is_detached(command: str, output: str, expected: list[str]) -> None:
    assert [" ".join(argv) for argv in cilium.detaching(machine({command: output}))] == expected


def test_a_migration_keeps_the_maps_of_a_filter_that_stays(monkeypatch: pytest.MonkeyPatch) -> None:
    deleted: list[object] = []
    monkeypatch.setattr(act, "delete", deleted.append)
    monkeypatch.setattr(act, "NETWORK_SECONDS", 0)
    monkeypatch.setattr(network_leftovers, "remove_configurations", lambda *_plugin, **_options: pytest.fail("went on"))
    with pytest.raises(KubeopsError, match="cannot be detached"):
        network_leftovers.remove_all(machine({EGRESS: FILTER.format("cil_to_netdev-eth0")}), "cilium", keep="")
    assert list(map(str, deleted)) == [cilium.LINKS]
