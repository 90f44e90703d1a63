# SPDX-License-Identifier: GPL-3.0-or-later
"""What takes the space in a real etcd."""

from __future__ import annotations

import json
from collections.abc import Callable
from itertools import count

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import usage

from tests.embedded_etcd import EtcdCluster

QUOTA = 4 * usage.MIB
SMALL = (f"--quota-backend-bytes={QUOTA}",)


def test_live_data_by_resource_and_namespace(
    make_cluster: Callable[..., EtcdCluster], monkeypatch: pytest.MonkeyPatch
) -> None:
    cluster = make_cluster()
    stored = {
        **{b"/registry/secrets/shop/s%03d" % number: b"hunter2!" * 500 for number in range(300)},
        **{b"/registry/secrets/shop-2/s%03d" % number: b"hunter2!" * 500 for number in range(50)},
        **{b"/registry/example.com/widgets/shop/w%d" % number: b"w" * 30000 for number in range(10)},
        b"/registry/minions/cp1": b"n" * 20000,
        b"/registry/services/specs/default/kubernetes": b"s" * 10000,
        b"/registry/health": b"",
        b"/calico/a/b": b"c" * 3000,
        b"compact_rev_key": b"c" * 3000,
    }
    cluster.write(stored)
    found = usage.measure(cluster.gateway())
    assert (found.quota, found.keys, found.complete) == (usage.DEFAULT_QUOTA, len(stored), True)
    assert found.live == sum(len(key) + len(value) for key, value in stored.items())
    assert [(one.resource, one.count) for one in found.resources] == [
        ("secrets", 350), ("widgets.example.com", 10), ("nodes", 1), ("services", 1), (usage.OTHER, 2),
    ]  # fmt: skip
    assert [(one.namespace, one.count) for one in found.namespaces] == [("shop", 310), ("shop-2", 50), ("default", 1)]
    assert "the largest: secrets in namespace shop: 1.2 MiB (300 objects), widgets" in usage.describe(found)
    text = json.dumps(found.as_dict())
    assert "hunter2" not in text and usage.Usage.from_dict(json.loads(text)) == found

    monkeypatch.setattr(clock, "monotonic", count().__next__)
    hurried = usage.measure(cluster.gateway(), seconds=9)
    assert not hurried.complete and hurried.places[0].count < 300
    assert (hurried.keys, hurried.live) == (found.keys, pytest.approx(found.live, rel=0.01))


@pytest.mark.parametrize("cause", [usage.HISTORY, usage.LIVE])
def test_what_fills_the_quota(make_cluster: Callable[..., EtcdCluster], cause: str) -> None:
    cluster = make_cluster(more=SMALL)
    cluster.fill_until_refused(live=cause == usage.LIVE)
    found = usage.measure(cluster.gateway())
    assert (found.quota, usage.cause(found)) == (QUOTA, cause), found
    assert (found.places[0].resource, found.places[0].namespace) == ("configmaps", "shop")
