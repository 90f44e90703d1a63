# SPDX-License-Identifier: GPL-3.0-or-later
"""New pod CIDRs never collide with one that is in use."""

from __future__ import annotations

import random
from ipaddress import ip_network
from itertools import pairwise

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration import pod_ranges

OLD = {"a": "10.244.0.0/24", "b": "10.244.1.0/24", "c": "10.244.3.0/24"}


def assigned(current, subnet, prefix):
    found = pod_ranges.assign({name: ip_network(one) for name, one in current.items()}, ip_network(subnet), prefix)
    return found and [str(found[name]) for name in sorted(found)]


@pytest.mark.parametrize(
    ("subnet", "prefix", "expected"),
    [
        ("10.244.0.0/15", 24, list(OLD.values())),
        ("10.244.0.0/16", 25, ["10.244.0.0/25", "10.244.1.0/25", "10.244.3.0/25"]),
        ("10.244.0.0/16", 23, ["10.244.4.0/23", "10.244.6.0/23", "10.244.8.0/23"]),
        ("172.20.0.0/16", 26, ["172.20.0.0/26", "172.20.0.64/26", "172.20.0.128/26"]),
        ("172.20.0.0/16", None, ["172.20.0.0/24", "172.20.1.0/24", "172.20.2.0/24"]),
        ("10.244.0.0/23", 25, None),
        ("10.244.0.0/21", 23, None),
    ],
)
def test_a_node_keeps_what_fits(subnet, prefix, expected):
    assert assigned(OLD, subnet, prefix) == expected


def test_ipv6():
    assert assigned({"a": "fd00:1::/64"}, "fd00:2::/56", 64) == ["fd00:2::/64"]


@pytest.mark.parametrize("seed", range(30))
def test_ranges_of_different_nodes_never_overlap(seed):
    chance = random.Random(seed)
    old = dict(enumerate(chance.sample(list(ip_network("10.0.0.0/18").subnets(new_prefix=24)), 12)))
    subnet, prefix = ip_network(chance.choice(["10.0.0.0/16", "10.0.0.0/17", "10.1.0.0/17"])), chance.randint(22, 27)
    new = pod_ranges.assign({str(name): one for name, one in old.items()}, subnet, prefix)
    assert new and all(one.subnet_of(subnet) and one.prefixlen == prefix for one in new.values())
    for name, one in new.items():
        others = [(old[int(other)], new[other]) for other in new if other != name]
        assert not any(one.overlaps(used) for pair in others for used in pair)


def test_ten_thousand_nodes():
    current = dict(zip(map(str, range(10_000)), ip_network("10.0.0.0/10").subnets(new_prefix=24), strict=False))
    found = sorted(pod_ranges.assign(current, ip_network("10.0.0.0/8"), 23).values())
    assert len(found) == 10_000 and not any(one.overlaps(other) for one, other in pairwise(found))


def test_what_a_larger_subnet_adds():
    left = pod_ranges.without(ip_network("10.240.0.0/13"), [ip_network("10.244.0.0/16")])
    assert list(map(str, left)) == ["10.240.0.0/14", "10.245.0.0/16", "10.246.0.0/15"]
