# SPDX-License-Identifier: GPL-3.0-or-later
"""Which probes unhealthy nodes run, and which control plane supplies the targets."""

from __future__ import annotations

from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import protection
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import diagnosis, pod_test, repair

from tests.role_variables import host

TARGETS = {
    "dns_address": "10.96.0.10",
    "api_address": "10.96.0.1",
    "dns_pods": [],
    "sources": {"cp1": {"name": "a", "node": "cp1", "address": "10.244.0.2"}},
}


def answer(**cluster: Any) -> dict[str, Any]:
    return {"cp1": {"evidence": {"cluster": cluster}}, "cp2": {}}


def test_the_endpoint_and_other_control_planes_are_tried() -> None:
    given = host("diagnose_cluster", kubeops_endpoint="[2001:db8::1]:8443")
    peers = {peer["host"]: peer for peer in diagnosis.evidence(given)["peers"]}
    assert peers["endpoint"] == {"host": "endpoint", "address": "2001:db8::1", "ports": [8443]}
    assert peers["cp2"]["ports"] == [6443, 2379, 2380] and "cp1" not in peers


def test_paths_are_those_that_a_control_plane_names() -> None:
    assert diagnosis.paths(host("diagnose_cluster"), collected=answer(ready=False)) is None
    told = answer(ready=True, targets=TARGETS, nodes={"cp1": {}})
    found = diagnosis.paths(host("diagnose_cluster"), collected=told)
    assert found and found["pod"]["name"] == "a"
    assert diagnosis.paths(host("diagnose_cluster", "w1"), collected=told) is None  # it has not joined


def test_only_after_an_outage_probes_outlast_the_back_off_of_kube_proxy() -> None:
    told = answer(ready=True, targets=TARGETS, nodes={"cp1": {}})
    usual, patient = (
        diagnosis.paths(host("diagnose_cluster"), collected=told, after_outage=after_outage)
        for after_outage in (False, True)
    )
    assert usual and "patience" not in usual
    assert patient and patient["patience"] > 60


def test_a_host_without_an_answer_is_silent() -> None:
    given = host("diagnose_cluster", ansible_play_hosts_all=["cp1"])
    found = diagnosis.conclude(given, collected={"cp1": {"msg": "no route\nto host"}, "cp2": {}}, probed={"cp1": {}})
    assert {"node.silent"} == {cause["rule"] for cause in found["causes"]}
    assert "no route to host" in str(found["causes"][0]["evidence"])


def test_without_an_api_server_the_evidence_tells_that_secrets_are_encrypted() -> None:
    facts = {"kubernetes": {"state": "complete", "made_with": {"encryption": paths.ENCRYPTION}}}
    given = host("diagnose_cluster")
    assert not protection.encrypts(given)
    given = host("diagnose_cluster", __diagnose_cluster_evidence={"evidence": {"facts": facts}})
    assert protection.encrypts(repair.with_facts(given, {}))


def test_another_node_reads_the_cluster_if_only_the_first_api_server_responds() -> None:
    silent = {"cp1": {"unreachable": True}, "cp2": {"evidence": {"cluster": {"nodes": {}, "whole": False}}}}
    second = host("diagnose_cluster", "cp2")
    assert diagnosis.substitute(second, collected=silent) == {"host": "cp2"}
    assert diagnosis.evidence(second)["earlier"] and not diagnosis.evidence(second, collected=silent)["earlier"]
    assert diagnosis.substitute(second, collected={**silent, "cp1": answer(nodes={}, whole=True)["cp1"]}) == {
        "host": ""
    }


@pytest.mark.parametrize(("seen", "again"), [("", False), (None, True), ("a watch has ended after 2 s", True)])
def test_a_watch_that_has_lasted_is_not_tested_again(seen: str | None, again: bool) -> None:
    collected = {"cp1": {"evidence": {"cut_watch": seen}}}
    assert diagnosis.evidence(host("diagnose_cluster"), collected=collected)["watch"] is again


@pytest.mark.parametrize(
    ("running", "api_host", "calls"),
    [
        (["cp1"], "cp1", [("started", "old")]),
        ([], "cp1", [("absent", "old"), ("started", None)]),
        (["cp1", "w1"], "cp1", [("absent", "old"), ("started", None)]),
        (["cp1"], "cp2", [("absent", "old"), ("started", None)]),
        (["cp1"], "", [("absent", "old")]),
    ],
)
def test_a_second_look_keeps_only_test_pods_that_run(running: list[str], api_host: str, calls: list[Any]) -> None:
    pods = [{"node": name} for name in running]
    earlier = {"control_plane": "cp1", "namespace": "old", "pods": pods, "clients": pods}
    nodes = Mock(check_mode=False, **{"run_on.return_value": {"failed": True}})
    given = host("cluster_verify", ansible_play_hosts=["cp1"], ansible_play_hosts_all=["cp1"])
    pod_test.start(nodes, given, {"earlier": earlier}, skipped="" if api_host else "no API", api_host=api_host)
    assert [(call.args[2]["state"], call.args[2].get("namespace")) for call in nodes.run_on.call_args_list] == calls
