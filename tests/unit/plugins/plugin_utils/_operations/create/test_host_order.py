# SPDX-License-Identifier: GPL-3.0-or-later
"""AWX sorts hosts by name. A cluster must not change when the order of its inventory does."""

from __future__ import annotations

from itertools import permutations
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import cert_issue
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import load_balancer as module
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane, load_balancer
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.role_variables import host

ADDRESSES = {"a": "10.0.0.3", "b": "10.0.0.1", "c": "10.0.0.2"}
ORDERS = list(permutations(ADDRESSES))
INTERFACES = dict.fromkeys(ADDRESSES.values(), "eth0")


def member(role: str, group: str, order: tuple[str, ...], name: str = "b", **given: Any) -> Host:
    hostvars = {one: {"ansible_host": ADDRESSES[one]} for one in order}
    return host(role, name, groups={group: list(order)}, hostvars=hostvars, **given)


def options(order: tuple[str, ...]) -> dict[str, Any]:
    here = member("load_balancer", "control_plane", order, kubeops_vip="10.0.0.9", kubeops_endpoint="10.0.0.9:8443")
    defaults = {name: spec.get("default") for name, spec in module.OPTIONS.items()}
    return {**defaults, **(load_balancer.balancer(here) or {}), "port": 8443}


def files(params: dict[str, Any], existing: tuple[str, str] = ("", "")) -> tuple[str, str]:
    haproxy, keepalived = module.services(*module.merged(params, INTERFACES, *existing))
    return haproxy.files[-1].content, keepalived.files[-1].content


def by_inventory_order(order: tuple[str, ...]) -> tuple[str, str]:
    """The files that release 1.0 wrote."""
    backends = {name: ADDRESSES[name] for name in order}
    peers = [ADDRESSES[name] for name in order if name != "b"]
    return files({**options(order), "backends": backends, "peers": peers, "position": order.index("b")})


def test_new_load_balancers_are_the_same_in_any_order() -> None:
    assert len({files(options(order)) for order in ORDERS}) == 1


@pytest.mark.parametrize("created", ORDERS)
def test_live_load_balancers_keep_their_files(created: tuple[str, ...]) -> None:
    existing = by_inventory_order(created)
    assert f"priority {200 - created.index('b')}\n" in existing[1]
    assert {files(options(order), existing) for order in ORDERS[::5]} == {existing}


def test_the_priority_survives_a_new_peer() -> None:
    assert "priority 199\n" in files(options(("a", "b", "c")), by_inventory_order(("c", "b")))[1]
    assert "priority 200\n" in files(options(("a", "b", "c")), by_inventory_order(("b", "c")))[1]


def test_the_module_follows_position_without_keep_priority() -> None:
    params = {**options(ORDERS[0]), "keep_priority": False, "position": 7}
    assert "priority 193\n" in files(params, by_inventory_order(ORDERS[0]))[1]


@pytest.mark.parametrize(("live", "expected"), [("", "123"), ("312", "312"), ("3", "312"), ("9321", "321")])
def test_api_servers_keep_the_order_of_etcd_endpoints(live: str, expected: str) -> None:
    told = {"etcd_servers": ",".join(f"https://10.0.0.{last}:2379" for last in live)}
    for order in ORDERS:
        found = control_plane.etcd_endpoints(member("control_plane", "etcd", order, __preflight_live=told))
        assert found == [f"https://10.0.0.{last}:2379" for last in expected]


@pytest.mark.parametrize(("holder", "checked_here"), [("c", False), ("a", True), ("nobody", True)])
def test_the_etcd_ca_may_be_on_a_host_that_is_not_first(holder: str, checked_here: bool) -> None:
    files = {name: {"stat": {"exists": True}} for name in ADDRESSES}
    keys = {name: {"stat": {"exists": name == holder}} for name in ADDRESSES}
    step = etcd.authority(member("etcd", "etcd", ORDERS[0], "a"), ca_files=files, ca_keys=keys)
    assert (step is not None) is checked_here
    assert not (step or {}).get("make")


MISSING, DOWN, CA = {"rule": "ca_missing"}, {"rule": "unreachable"}, {"ca_certificate": "x"}


@pytest.mark.parametrize(
    ("answers", "expected"),
    [([MISSING, DOWN, CA], CA), ([MISSING, DOWN, MISSING], DOWN), ([MISSING, MISSING], MISSING)],
)
def test_certificates_are_signed_where_the_ca_is(answers: list[dict[str, Any]], expected: dict[str, Any]) -> None:
    assert cert_issue.from_holder(answers) == expected


def test_only_the_etcd_ca_is_searched_for() -> None:
    assert cert_issue.candidates("b", "/etc/etcd/pki/ca.key", ["c", "b", "a"]) == ["b", "a", "c"]
    assert cert_issue.candidates("b", "/srv/other.key", ["c", "b", "a"]) == ["b"]
    assert cert_issue.candidates("vault", "/etc/etcd/pki/ca.key", ["c", "b", "a"]) == ["vault"]
