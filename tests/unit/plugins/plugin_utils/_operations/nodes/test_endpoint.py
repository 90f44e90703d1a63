# SPDX-License-Identifier: GPL-3.0-or-later
"""New addresses: what modules are told, and what is refused before anything changes."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.endpoint import cluster
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane, load_balancer
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import endpoint
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.inputs import NO_RESULTS

from tests import role_variables

NEW, OLD = "192.0.2.100:8443", "192.0.2.11:6443"


def host(name: str = "cp1", **given: Any) -> Host:
    """One of two control planes and a worker, of which the worker may be off."""
    variables = {
        "kubeops_endpoint": NEW,
        "kubeops_old_endpoints": [OLD],
        "ansible_play_hosts_all": ["cp1", "cp2", "w1"],
    }
    return role_variables.host("control_plane", name, **{**variables, **given})


@pytest.mark.parametrize(
    ("given", "refused"),
    [
        ({}, ""),
        ({"kubeops_endpoint": ""}, "it is not set"),
        ({"kubeops_endpoint": "192.0.2.100"}, "'192.0.2.100'"),
        ({"kubeops_old_endpoints": [OLD, "https://api.example.com"]}, "'https://api.example.com'"),
    ],
)
def test_what_is_no_endpoint(given: dict[str, Any], refused: str) -> None:
    if not refused:
        endpoint.refuse_malformed(host(**given))
        return
    with pytest.raises(Refusal) as error:
        endpoint.refuse_malformed(host(**given))
    assert refused in error.value.seen


@pytest.mark.parametrize(
    ("old", "present", "plan", "refused"),
    [
        pytest.param([], ["cp1", "cp2", "w1"], ["write"], False, id="all answer"),
        pytest.param([], ["cp1", "cp2"], ["write"], True, id="a node is off, and its endpoint would go"),
        pytest.param([], ["cp1", "cp2"], [], False, id="it went before"),
        pytest.param([OLD], ["cp1", "cp2"], ["write"], False, id="it stays"),
    ],
)
def test_no_node_loses_the_only_endpoint_that_it_knows(
    old: list[str], present: list[str], plan: list[str], refused: bool
) -> None:
    here = host(kubeops_old_endpoints=old, ansible_play_hosts=present)
    results = {"balancers": {name: {"plan": plan} for name in present}, "config_maps": NO_RESULTS}
    if not refused:
        endpoint.refuse_dropping(here, **results)
        return
    with pytest.raises(Refusal) as error:
        endpoint.refuse_dropping(here, **results)
    assert error.value.seen == "w1"


def test_the_old_endpoint_stays_until_it_is_taken_out() -> None:
    """In every run of create_cluster, too."""
    balancer = role_variables.host("load_balancer", kubeops_endpoint=NEW, kubeops_old_endpoints=[OLD])
    assert (load_balancer.balancer(balancer) or {})["keep_others"] is True
    assert control_plane.cluster(host())["extra_sans"] == ["192.0.2.11"]
    assert control_plane.cluster(host(kubeops_old_endpoints=[]))["extra_sans"] == []


def test_what_is_left_to_do() -> None:
    line = endpoint.end(host(ansible_play_hosts=["cp1", "cp2"]), config_maps=NO_RESULTS)["line"]
    assert "they are unreachable: w1" in line
    assert OLD in line
    finished = host(kubeops_old_endpoints=[], ansible_play_hosts=["cp1", "cp2", "w1"])
    assert endpoint.end(finished, config_maps=NO_RESULTS)["line"].endswith(f"{NEW}.")


def test_the_address_of_a_node() -> None:
    assert endpoint.address(host("cp2", kubeops_node_ip="192.0.2.62, fd00::62")) == {
        "addresses": ["192.0.2.62", "fd00::62"], "endpoint": NEW, "others": ["192.0.2.62"]
    }  # fmt: skip


@pytest.mark.parametrize("marked", [cluster.PROXY_CONFIG, cluster.PROXY])
def test_the_old_endpoint_stays_while_kube_proxy_uses_it(monkeypatch: pytest.MonkeyPatch, marked: str) -> None:
    mark = {"metadata": {"name": "new", "annotations": {cluster.ANNOTATION: f"https://{NEW}"}}}
    pods = [mark, {"metadata": {"name": "old"}}, {"metadata": {"name": "leaving", "deletionTimestamp": "now"}}]
    objects = {marked: mark if marked == cluster.PROXY_CONFIG else {"spec": {"template": mark}}}
    monkeypatch.setattr(cluster, "admin", lambda: nullcontext(SimpleNamespace(get=objects.get, items=lambda _: pods)))
    names = ["cp1", "cp2", "w1"]
    here = host(kubeops_old_endpoints=[], ansible_play_hosts=names)
    results = {name: {"plan": ["write"], "old_proxy_pods": cluster.old_proxy_pods()} for name in names}
    with pytest.raises(Refusal, match=r"delete pod old\)"):
        endpoint.refuse_dropping(here, balancers=results, config_maps=results)
    assert endpoint.end(here, config_maps=results)["line"].endswith("until they are replaced: old.")
    objects.clear()
    assert not cluster.old_proxy_pods()
