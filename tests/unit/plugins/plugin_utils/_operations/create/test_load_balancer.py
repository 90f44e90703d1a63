# SPDX-License-Identifier: GPL-3.0-or-later
"""Who balances, and for whom."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import load_balancer
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.role_variables import host

ONE = {"control_plane": ["cp1"], "workers": ["w1"]}
APART = {"control_plane": ["cp1"], "load_balancers": ["w1"]}


@pytest.mark.parametrize(
    ("name", "given", "balances"),
    [
        ("cp1", {}, True),
        ("w1", {}, False),
        ("cp1", {"kubeops_load_balancer": "external"}, False),
        ("cp1", {"groups": ONE}, False),
        ("cp1", {"groups": ONE, "kubeops_vip": "10.0.0.9"}, True),
        ("cp1", {"kubeops_leaving": "cp2"}, True),
        ("cp2", {"kubeops_leaving": "cp2"}, False),
        ("cp1", {"groups": APART}, False),
        ("w1", {"groups": APART}, True),
    ],
)
def test_who_balances(name: str, given: dict[str, Any], balances: bool) -> None:
    assert load_balancer.here(host("load_balancer", name, **given)) is balances
    assert (load_balancer.balancer(host("load_balancer", name, **given)) is not None) is balances


BOTH = "https://127.0.0.1:2379,https://127.0.0.1:2378"


@pytest.mark.parametrize(
    ("live", "given", "found"),
    [
        ("", None, {}),
        ("https://127.0.0.1:2379", None, {}),
        ("", {"etcd-servers": BOTH}, {"etcd_bind": "127.0.0.1:2378", "etcd_members": {"cp2": "cp2"}}),
        ("", {"etcd-servers": "https://[::1]:2378"}, {"etcd_bind": "[::1]:2378", "etcd_members": {"cp2": "cp2"}}),
        (BOTH, None, {"etcd_bind": "127.0.0.1:2378", "etcd_members": {"cp2": "cp2"}}),
        pytest.param(BOTH, {"profiling": "false"}, {}, id="taken out of the inventory"),
        ("https://192.0.2.31:2379,https://192.0.2.32:2379", None, {}),
    ],
)
def test_whether_api_servers_ask_other_members(live: str, given: dict[str, str] | None, found: dict[str, Any]) -> None:
    facts = {"kubeops_node": observed.stamped({"kubernetes": {"made_with": {"etcd_servers": live}}})}
    flags = {} if given is None else {"kubeops_api_server_extra_args": given}
    assert load_balancer.other_members(host("load_balancer", ansible_facts=facts, **flags)) == found


def test_neighbours() -> None:
    found = load_balancer.balancer(host("load_balancer", "cp2", kubeops_endpoint="[fd00::1]:8443"))
    assert found
    assert (found["port"], found["position"], found["peers"]) == ("8443", 1, ["cp1"])
    assert found["backends"] == {"cp1": "cp1", "cp2": "cp2"}


@pytest.mark.parametrize(
    ("name", "endpoint", "has", "kubelet"),
    [
        ("cp1", "127.0.0.1:8443", "", False),
        ("w1", "127.0.0.1:8443", "", False),
        pytest.param("cp1", "10.0.0.1:6443", "", None, id="Kubespray's control plane"),
        pytest.param("w1", "10.0.0.1:6443", "static_pod", None, id="Kubespray's worker"),
        pytest.param("w1", "10.0.0.1:6443", "", True, id="a new worker beside Kubespray's"),
        pytest.param("w1", "127.0.0.1:8443", "static_pod", False, id="Kubespray's worker, at another port"),
    ],
)
def test_local(name: str, endpoint: str, has: str, kubelet: bool | None) -> None:
    facts = {"kubeops_node": observed.stamped({"load_balancer": has})}
    here = host("load_balancer", name, kubeops_load_balancer="local", kubeops_endpoint=endpoint, ansible_facts=facts)
    found = load_balancer.balancer(here)
    assert (found and found["kubelet"]) is kubelet
    assert load_balancer.plan(here)["missing"] == (["haproxy"] if found else [])
    assert bool(load_balancer.after_join(here)) is bool(kubelet)
    if found:
        assert (found["port"], list(found["backends"]), "vip" in found) == (endpoint[-4:], ["cp1", "cp2"], False)
