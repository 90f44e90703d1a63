# SPDX-License-Identifier: GPL-3.0-or-later
"""One pod network's rules and routes are told from those of the other, of kube-proxy and of the user."""

from __future__ import annotations

import re

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import (
    network_leftovers,
    network_model,
    network_node,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import firewall

from tools import paths

SAVED = (paths.ROOT / "tests/unit/fixtures/iptables/1.8.9/nft-save.txt").read_text()


@pytest.mark.parametrize(
    ("plugin", "chains", "rules"),
    [
        ("flannel", {"FLANNEL-FWD", "FLANNEL-POSTRTG"}, 2),
        ("calico", {"cali-FORWARD", "cali-POSTROUTING"}, 3),
        ("bridge", {"CNI-0d4f1fb1a9c03c5bd9a6e5a1", "CNI-DN-1bb4d5b4f6b0ed5a4a2a7"}, 2),
    ],
)
def test_rules(plugin, chains, rules):
    names = [name for name, owner in network_model.NETWORK_NAMES.items() if owner == plugin]
    found = list(firewall.of_network(SAVED, re.compile(network_leftovers.TRACES[plugin].rules), names))
    assert {chain for one in found for chain in one.chains} == chains
    assert sum(len(one.rules) for one in found) == rules


def test_routes():
    shown = [
        {"dst": "default", "dev": "eth0"},
        {"dst": "10.64.1.0/24", "dev": "eth0", "protocol": "kernel"},
        {"dst": "172.30.0.0/16", "dev": "wg0", "table": "51820"},
        {"dst": "10.9.0.0/16", "type": "blackhole"},
        {"dst": "10.244.1.0/24", "dev": "flannel.1"},
        {"dst": "10.244.2.0/24", "dev": "eth0", "protocol": "147"},
        {"dst": "10.244.3.7", "dev": "cali12ab"},
        {"dst": "10.96.0.1", "dev": "lo", "table": "local"},
    ]
    assert network_node.other_routes(shown) == {
        "10.64.1.0/24": "eth0",
        "172.30.0.0/16": "wg0",
        "10.9.0.0/16": "blackhole",
    }
