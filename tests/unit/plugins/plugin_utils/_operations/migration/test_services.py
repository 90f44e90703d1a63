# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a change of the additional Service subnets."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import record
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration import plan, services
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration.model import Scene
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

FIRST, PODS, ONE, TWO = "10.96.0.0/24", "10.244.0.0/16", "10.112.0.0/16", "10.113.0.0/16"
DEFAULT = {"name": "kubernetes", "cidr": FIRST, "ours": False, "deleted": False}


def cidr(subnet, **other):
    return {"name": "more", "cidr": subnet, "ours": True, "deleted": False, **other}


def planned(wanted, *ranges, stored=None, users=None, routes=None, first=(DEFAULT,), pods=PODS):
    host = Host(
        {
            "inventory_hostname": "cp1",
            "kubeops_pod_subnet": pods,
            "hostvars": {"cp1": {"kubeops_extra_service_subnets": wanted}},
        }
    )
    node = {"name": "cp1", "pending": [], "kinds": {"network": {"routes": routes or {}}}}
    kinds = {
        "services": {"ranges": [*first, *ranges], "users": users or {}},
        "network": {"subnet": PODS, "pools": [{"cidr": "10.200.0.0/16"}]},
    }
    scene = Scene(host, {"cp1": node}, {"nodes": ["cp1"], "kinds": kinds}, stored)
    return plan.combined(scene, {"services": services.plan(scene)})


def errors(found):
    return [f"{one['rule']}: {one['message']}; {one['fix']}" for one in found["findings"] if one["level"] == "error"]


def begun(wanted, *ranges, phase="nodes"):
    return record.parse(json.dumps(planned(wanted, *ranges)["records"][phase]))


@pytest.mark.parametrize(
    ("wanted", "ranges"),
    [
        (None, [cidr(ONE)]),
        ([], []),
        ([], [cidr(ONE, deleted=True)]),
        ([TWO, ONE, ONE], [cidr(ONE, ours=False), cidr(TWO)]),
        (["FD00:0::/112"], [cidr("fd00::/112")]),
    ],
)
def test_nothing_to_do(wanted, ranges):
    found = planned(wanted, *ranges)
    assert (found["records"], found["findings"]) == ({}, [])


def test_one_subnet_replaces_another_without_a_drain():
    found = planned([TWO], cidr(ONE), routes={ONE: "eth0", "0.0.0.0/1": "tun0", "fd00::/64": "eth0"})
    assert found["text"] == f"more Service addresses from {TWO} and no Service addresses from {ONE}"
    assert (found["due"], errors(found), len(found["before"]), len(found["after"])) == ({"cp1": []}, [], 1, 1)
    assert found["settings"]["services"] == {
        "wanted": [TWO],
        "unwanted": [ONE],
        "tested": [["10.113.0.1", "10.113.0.2"]],
    }


@pytest.mark.parametrize(("subnet", "tested"), [("10.96.0.0/23", [["10.96.1.2", "10.96.1.3"]]), ("10.96.0.0/25", [])])
def test_the_tested_address_is_free_and_only_in_the_new_subnet(subnet, tested):
    assert planned([subnet], users={"10.96.1.1": "shop/web"})["settings"]["services"]["tested"] == tested


@pytest.mark.parametrize(
    ("wanted", "ranges", "arguments", "words"),
    [
        ([ONE], [], {"first": ()}, "upgrade to Kubernetes 1.33"),
        (["10.244.0.0/15"], [], {"pods": "172.20.0.0/16"}, f"overlaps {PODS}, from which pods"),
        (["10.200.8.0/24"], [], {}, "overlaps 10.200.0.0/16"),
        ([ONE], [], {"routes": {"10.112.9.9": "wg0"}}, "route to 10.112.9.9 (wg0)"),
        ([], [cidr(ONE, ours=False)], {}, "kubectl delete servicecidr more"),
        ([], [cidr(ONE)], {"users": {"10.112.0.7": "shop/web", "10.113.0.7": "shop/db"}}, "1 Service: shop/web;"),
        (["10.112.0.0/24"], [cidr(ONE)], {"users": {"10.112.0.255": "shop/web"}}, "shop/web"),
        ([], [cidr(ONE)], {"pods": ONE}, "in a later migration"),
    ],
)
def test_refusals(wanted, ranges, arguments, words):
    (error,) = errors(planned(wanted, *ranges, **arguments))
    assert words in error


def test_a_subnet_in_use_can_grow():
    assert not errors(planned(["10.112.0.0/15"], cidr(ONE), users={"10.112.0.7": "shop/web"}))


@pytest.mark.parametrize("phase", record.PHASES)
def test_the_way_back(phase):
    stored = begun([TWO], cidr(ONE), phase=phase)
    found = planned([ONE], cidr(TWO), stored=stored, users={"10.113.0.1": "kubeops-verify-0a1b2c3d/echo-0"})
    assert (found["settings"]["services"], errors(found)) == ({"wanted": [ONE], "unwanted": [TWO], "tested": []}, [])
    assert "shop/web" in errors(planned([ONE], cidr(TWO), stored=stored, users={"10.113.0.1": "shop/web"}))[0]


@pytest.mark.parametrize("wanted", [None, [TWO]])
def test_other_values_during_a_migration(wanted):
    (error,) = errors(planned(wanted, cidr(ONE), stored=begun([ONE])))
    assert error.startswith("migration.other") and f"[{ONE}] to finish it, or to [] to go back" in error
