# SPDX-License-Identifier: GPL-3.0-or-later
"""Which differences are causes, and where their repair takes files from."""

from datetime import datetime, timezone
from graphlib import TopologicalSorter

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair import model
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair.model import Difference
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import booting, differences, effects
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Cause, Evidence, Node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import REPAIR, Fix

PKI = "/etc/kubernetes/pki"
CA, CA_KEY, SA, SA_KEY = (f"{PKI}/{name}" for name in ("ca.crt", "ca.key", "sa.pub", "sa.key"))
MANIFEST = "/etc/kubernetes/manifests/kube-scheduler.yaml"
YEAR = 365 * 86400


def node(name, *damage, failing=(), compared=(), sums=None, **more):
    checksums = {**dict.fromkeys((CA, CA_KEY, SA, SA_KEY, MANIFEST), "same"), **(sums or {})}
    survey = {
        "failing": failing if isinstance(failing, dict) else dict.fromkeys(failing, "does not start"),
        "components": list(model.NEEDS),
        "damage": [one.as_dict() for one in damage],
        "files": {
            path: {"component": model.SCHEDULER, "checksum": text, "age": YEAR if text == "same" else 9, "added": False}
            for path, text in checksums.items()
            if text
        },
        "token_keys": ["key"],
        **more,
    }
    observed = {"survey": survey, "compared": {"differences": [one.as_dict() for one in compared]}}
    return Node(name, name, name.startswith("cp"), observed=observed)


def case(*nodes, kinds=()):
    findings = [Cause(kind, (nodes[0].host,), "", (), Fix("", None)) for kind in kinds]
    return differences.cases(Evidence(nodes), findings)[nodes[0].host]


def edited(age=60, **more):
    drift = Difference(MANIFEST, "differs", model.SCHEDULER, model.GENERATE, damaged=False, age=age)
    return node("cp1", compared=[drift], **{"sums": {MANIFEST: "edited"}, "failing": [model.SCHEDULER], **more})


def missing(name, path, **sums):
    return node(name, Difference(path, model.MISSING, model.API_SERVER, model.COPY), sums={path: "", **sums})


@pytest.mark.parametrize(
    ("found", "blamed"),
    [
        pytest.param(case(edited()), True, id="recent, and the component fails"),
        pytest.param(case(edited(YEAR), node("cp2")), True, id="old, but a healthy peer differs"),
        pytest.param(case(edited(failing=[]), kinds=["kube-scheduler.idle"]), True, id="a symptom from the API"),
        pytest.param(case(edited(YEAR)), False, id="old, and nothing to compare with"),
        pytest.param(case(edited(failing=[]), node("cp2")), False, id="no symptom"),
        pytest.param(case(edited(), node("cp2", sums={MANIFEST: "edited"})), False, id="a healthy peer has it too"),
        pytest.param(case(edited(failing=[model.SCHEDULER, model.ETCD])), False, id="what it needs is down"),
        pytest.param(case(edited(), kinds=["start.disk"]), False, id="the disk is full"),
    ],
)
def test_drift_is_a_cause_only_with_an_unexplained_symptom(found, blamed):
    assert [one.path for one in found.differences] == ([MANIFEST] if blamed else [])


@pytest.mark.parametrize(("other", "remedies"), [("docker", [model.REMOVE]), ("containerd", [model.RESTART])])
def test_a_drop_in_is_compared_only_with_peers_that_have_the_same_runtime(other, remedies):
    file = {"component": model.RUNTIME, "checksum": "own", "age": 60, "added": True}
    files = {"/etc/systemd/system/docker.service.d/proxy.conf": file}
    failing = node("w1", failing=[model.RUNTIME], runtime="docker", files=files)
    assert [one.remedy for one in case(failing, node("w2", runtime=other)).differences] == remedies


def test_a_service_that_someone_stopped_is_not_compared():
    assert case(node("w1", failing={model.KUBELET: model.STOPPED})).to_compare == []
    assert case(node("w1", failing=[model.KUBELET])).to_compare == [model.KUBELET]


def test_a_cause_keeps_the_rule_id_of_its_symptom():
    (cause,) = case(edited(), kinds=["kube-scheduler.exited"]).causes()
    assert (cause.rule, cause.fix.command) == ("kube-scheduler.exited", REPAIR)


def test_a_shared_key_comes_from_a_peer_together_with_its_public_key():
    (one,) = case(missing("cp1", SA_KEY), missing("cp2", SA), node("cp3")).differences
    assert (one.donors, one.source.split()) == (["cp3"], [SA, SA_KEY])


def test_a_worker_gets_no_private_key():
    assert case(missing("w1", CA), node("cp1")).differences[0].source == CA


@pytest.mark.parametrize(
    ("others", "reason"),
    [
        ([node("w1")], "never generated"),
        ([node("cp2", sums={CA: "another cluster"})], "never generated"),
        ([node("cp2"), node("cp3", sums={SA_KEY: "other"})], "different copies"),
        ([node("cp2", rotating=True)], "rotate_ca"),
    ],
)
def test_without_a_safe_source_no_repair_is_printed(others, reason):
    (cause,) = case(missing("cp1", SA_KEY), *others).causes()
    assert reason in cause.fix.text
    assert not cause.fix.command.repairs


def test_only_the_node_with_the_odd_token_key_is_repaired():
    odd = node("cp1", sums={SA: "new", SA_KEY: "new"}, token_keys=["new"])
    for others in ([], [node("cp3")]):
        assert [one.path for one in case(odd, node("cp2"), *others).differences] == [SA_KEY]
        assert case(node("cp2"), odd, *others).differences == []
    assert case(node("cp1", token_keys=["new", "key"]), node("cp2"), node("cp3")).differences == []


@pytest.mark.parametrize("rejected", [False, True])
def test_a_changed_file_is_inspected_again_only_if_its_symptom_is_one_probe(rejected):
    odd = node("cp1", failing=[model.API_SERVER], sums={SA: "new", SA_KEY: "new"}, token_keys=["new"])
    failures = [{"issuer": other, "server": "cp1", "error": "invalid"} for other in ("cp2", "cp3") if rejected]
    ready = {"ready": True, "reason": "", "pressures": [], "taints": [], "unschedulable": False, "addresses": []}
    cluster = {"nodes": dict.fromkeys(("cp1", "cp2", "cp3"), ready), "job": {"tokens": {"failures": failures}}}
    seen = Evidence([odd, node("cp2"), node("cp3")], cluster)
    assert bool(booting.wait(seen, datetime(2026, 1, 1, tzinfo=timezone.utc), "")) is not rejected


def test_a_binary_comes_only_from_a_node_with_the_same_version():
    lost = node("w1", Difference("/usr/bin/kubelet", model.EMPTY, model.KUBELET, model.INSTALL, source="old"))
    others = [node(name, installed={"/usr/bin/kubelet": text}) for name, text in (("cp1", "new"), ("w2", "old"))]
    assert case(lost, *others).differences[0].donors == ["w2"]


def test_a_host_without_a_node_is_left_alone():
    seen = Evidence([missing("w1", CA), node("cp1")], {"nodes": {"cp1": {}}})
    assert list(differences.cases(seen, [])) == ["cp1"]


def test_no_finding_is_its_own_cause():
    kinds = sorted({*effects.SAME_HOST, *effects.ANY_HOST, *effects.STANDS_FOR, "start.disk"})
    causes = [Cause(kind, ("cp1", "cluster"), "", (), Fix("", None)) for kind in kinds]
    index = effects.Index(causes)
    graph = {at: [*index.causes_of(one), *index.repaired_before(one)] for at, one in enumerate(causes)}
    assert len(list(TopologicalSorter(graph).static_order())) == len(kinds)


@pytest.mark.parametrize(
    ("problem", "file_age", "again"),
    [("is not executable", 61, False), ("is not executable", 5, True), (model.EMPTY, 61, True)],
    ids=["as the repair left it", "changed since", "another problem"],
)
def test_a_repair_that_did_not_help_is_not_printed_again(problem, file_age, again):
    path = "/opt/cni/bin/bridge"
    damage = Difference(path, problem, model.NETWORK, model.INSTALL, source="sum", age=file_age)
    tried = node("w1", damage, in_vain={"problems": {path: "is not executable"}, "age": 60})
    (cause,) = case(tried, node("w2", installed={path: "sum"})).causes()
    assert (cause.fix.command.repairs, cause.certainty == "certain") == (again, again)
    assert ("did not help" in cause.fix.text) is not again


@pytest.mark.parametrize(("working", "compared"), [(1, []), (2, [model.API_SERVER])])
def test_an_api_server_without_a_quorum_is_not_compared(working: int, compared: list[str]) -> None:
    host = node("cp1", failing=[model.API_SERVER])
    members = [{"name": f"cp{n}", "id": str(n), "works": n <= working, "is_learner": False} for n in (1, 2, 3)]
    host.observed.update(containers={"etcd": {"running": True}}, etcd={"members": members})
    assert case(host).to_compare == compared


@pytest.mark.parametrize(("leader", "repaired"), [("", ["cp1", "cp2"]), ("cp3", ["cp1", "cp2"]), ("cp2", [])])
def test_standby_controller_managers_with_the_same_manifest_are_repaired_in_one_round(leader, repaired):
    path, manager = differences.MANAGER_MANIFEST, model.CONTROLLER_MANAGER
    drift = [Difference(path, "differs", manager, model.GENERATE, damaged=False, age=60)]
    nodes = [
        node("cp1", compared=drift, sums={path: "edited"}, failing=[manager]),
        node("cp2", compared=drift, sums={path: "edited"}),
        node("cp3", sums={path: "same"}),
    ]
    found = differences.cases(Evidence(nodes, {"steady_leader": leader}), [])
    assert [host for host, one in found.items() if one.repairable] == repaired
    assert [host for host, one in found.items() if one.to_compare] == (repaired or ["cp1"])


@pytest.mark.parametrize(("age", "lost"), [(60, []), (10**6, ["/pki/gone.key"])])
def test_a_file_that_only_a_recent_edit_names_is_not_lost(age, lost):
    lines = ["it has '- --key-file=/pki/gone.key'", "it lacks '- --key-file=/pki/ca.key'"]
    edit = Difference("/m.yaml", "differs", model.CONTROLLER_MANAGER, model.GENERATE, False, lines=lines, age=age)
    missing = [
        Difference(path, model.MISSING, model.TOOLS, model.GENERATE) for path in ("/pki/gone.key", "/pki/ca.key")
    ]
    kept = [found.path for found in differences._without_effects([edit, *missing])]
    assert kept == ["/m.yaml", *lost, "/pki/ca.key"]
