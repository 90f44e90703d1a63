# SPDX-License-Identifier: GPL-3.0-or-later
"""Handing over a virtual address delays only new connections."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Result, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer import handover, keepalived, probe
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer.model import Keepalived

HELD = keepalived.render(Keepalived("192.0.2.100", "eth0", "192.0.2.11", "cp1", ("192.0.2.12",), 200, 0))
STOP, IPTABLES = "systemctl stop", "iptables --wait"


@pytest.mark.parametrize(
    ("address", "binaries", "fails", "calls"),
    [
        pytest.param("192.0.2.100", "nft iptables", False, ["nft -f", STOP, "nft delete"], id="holds it"),
        pytest.param("192.0.2.100", "nft", True, ["nft -f", STOP, "nft delete"], id="keepalived does not stop"),
        pytest.param("192.0.2.100", "", False, [STOP], id="without nft and iptables"),
        pytest.param("192.0.2.100", "nft crashes iptables", False, ["nft -f", IPTABLES, STOP, IPTABLES], id="old nft"),
        pytest.param("192.0.2.11", "nft iptables", False, [STOP], id="another one holds it"),
    ],
)
def test_new_connections_wait_where_the_address_is(
    monkeypatch: pytest.MonkeyPatch, address: str, binaries: str, fails: bool, calls: list[str]
) -> None:
    done: list[str] = []

    def run(_self: Runner, argv: Sequence[str], **_options: Any) -> Result:
        done.append(" ".join(argv[:2]))
        if fails and done[-1] == STOP:
            raise KubeopsError("systemctl failed")
        return Result(-11 if f"{argv[0]} crashes" in binaries else 0, "", "", 0.0, tuple(argv))

    monkeypatch.setattr(Runner, "run", run)
    monkeypatch.setattr(Runner, "which", lambda _self, name: name if name in binaries else None)
    monkeypatch.setattr(files, "read_text", lambda _path: HELD)
    monkeypatch.setattr(probe, "addresses", lambda _runner: {address: "eth0"})
    monkeypatch.setattr(handover, "REQUEST_SECONDS", 0)
    try:
        handover.hand_over(Runner(Programs()))
    except KubeopsError:
        assert fails
    assert done == calls


def test_each_family_has_its_rule() -> None:
    both = handover.rules(["192.0.2.100", "2001:db8::100"])
    assert "ip daddr @ipv4 tcp" in both and "ip6 daddr @ipv6 tcp" in both
    assert "ipv6" not in handover.rules(["192.0.2.100"])
