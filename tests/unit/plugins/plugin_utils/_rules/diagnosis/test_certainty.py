# SPDX-License-Identifier: GPL-3.0-or-later
"""How sure a diagnosis is, which evidence it shows, and when it inspects again."""

from __future__ import annotations

from datetime import datetime, timezone

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import containers
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import booting, rank
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node

from tests import diagnosis_cases

NOW = datetime(2026, 1, 1, tzinfo=timezone.utc)
NAMES = ("cp1", "cp2", "cp3")
DOWN = {"facts": {"kubernetes": {"api_ready": False}}, "etcd": {"members": [], "error": "connection refused"}}
MISMATCH = {"etcd": {"log": '{"level":"warn","msg":"request cluster ID mismatch"}'}}


def evidence(**given):
    case = {"nodes": {**dict.fromkeys(NAMES), **given}}
    nodes = [Node(name, name, True, observed=diagnosis_cases.result(case, name)["evidence"]) for name in NAMES]
    return Evidence(nodes, nodes[0].cluster, endpoint="192.0.2.1:6443", load_balancer="haproxy")


def listing(*names, down=(), prefix=""):
    return {"members": [{"id": prefix + n, "name": n, "is_learner": False, "works": n not in down} for n in names]}


@pytest.mark.parametrize("file", ["constructed", "damaged_state", "public_reports", "recorded"])
def test_no_effect_is_certain(file):
    causes = [one for case in diagnosis_cases.load(file).values() for one in diagnosis_cases.diagnose(case)["causes"]]
    effects = [one for one in causes if "effect of finding" in one["fix"] or one["rule"] == "api.etcd_quorum"]
    assert effects
    assert "certain" not in {one["certainty"] for one in effects}


@pytest.mark.parametrize(
    "own", [DOWN["etcd"], listing("cp3", prefix="new"), listing(*NAMES, prefix="new")], ids=["silent", "alone", "three"]
)
def test_only_the_member_with_another_cluster_id_is_replaced(own):
    peer = {"containers": MISMATCH, "etcd": listing(*NAMES, down=["cp3"])}
    seen = evidence(cp1=peer, cp2=peer, cp3={**DOWN, "etcd": own, "containers": MISMATCH})
    first, *others = (rank.as_dict(cause, seen.access) for cause in rank.ranked(seen))
    assert (first["rule"], first["hosts"], first["certainty"]) == ("api.etcd_cluster_id", ["cp3"], "certain")
    assert "rescue_etcd" in first["commands"][0]
    assert not any(one["commands"] for one in others)


def test_a_member_that_serves_nodes_is_a_split_brain():
    peer = {"containers": MISMATCH, "etcd": listing(*NAMES, down=["cp3"])}
    seen = evidence(cp1=peer, cp2=peer, cp3={"etcd": listing("cp3", prefix="new")})
    assert rank.ranked(seen)[0].rule == "api.etcd_split_brain"


def test_haproxy_is_not_quoted_for_connections_that_never_reach_it():
    refused = {"host": "endpoint", "address": "192.0.2.1", "port": 6443, "result": "refused", "detail": ""}
    node = {
        "peers": [refused],
        "facts": {"services": {"haproxy": {"active": True, "enabled": True}}},
        "journal": {"haproxy": "[ALERT] (7) : backend 'api' has no server available!"},
    }
    cause = rank.ranked(evidence(**dict.fromkeys(NAMES, node)))[0]
    assert (cause.rule, cause.certainty) == ("api.load_balancer", "likely")
    assert "haproxy" not in " ".join(cause.evidence)


@pytest.mark.parametrize(
    "form", ["2026-01-05T{}.5+01:00 stderr F {}\n", '{{"log":"{1}\\n","stream":"stderr","time":"2026-01-05T{0}.5Z"}}\n']
)
def test_an_old_error_of_a_running_container_is_left_out(tmp_path, monkeypatch, form):
    path = tmp_path / "kube-system_etcd-cp1_1" / "etcd" / "0.log"
    path.parent.mkdir(parents=True)
    lines = {"07:00:00": "error: old", "07:58:00": "error: new", "08:00:00": "compacted"}
    path.write_text("".join(form.format(*line) for line in lines.items()))
    monkeypatch.setattr(containers, "LOGS", str(tmp_path))
    monkeypatch.setattr(containers, "_listed", lambda: {"etcd": {"running": True, "attempt": 0}})
    assert containers.collect(path.stat().st_mtime)["etcd"]["log"] == [{"age": 120, "text": "error: new"}]


def test_a_boot_is_not_waited_for_if_certificates_have_expired():
    expired = [{"name": "apiserver", "path": "/apiserver.crt", "verdict": "expired", "reason": "it has expired"}]
    assert "waits_until" in booting.wait(evidence(cp3={**DOWN, "uptime": 5}), NOW, "")
    assert "waits_until" not in booting.wait(evidence(cp3={**DOWN, "uptime": 5, "certificates": expired}), NOW, "")


def test_a_failed_probe_in_a_working_cluster_is_repeated_once():
    seen = evidence(cp3={"etcd": {"members": [], "error": "timed out"}})
    deadline = booting.wait(seen, NOW, "")["waits_until"]
    assert not booting.wait(seen, NOW, deadline)


def test_a_member_that_is_slow_for_one_host_is_healthy():
    assert rank.ranked(evidence(cp1={"etcd": listing(*NAMES, down=["cp1"])}, cp2={"etcd": listing(*NAMES)})) == []


@pytest.mark.parametrize(("silent", "fix"), [([], "the Node is Ready"), (["cp3"], "start the machine")])
def test_a_ready_node_whose_kubelet_is_silent_too_may_be_down(silent, fix):
    healthy = evidence()
    failures = [{"server": "cp1", "node": name, "error": "no route to host"} for name in silent]
    cluster = {**healthy.cluster, "job": {"kubelets": {"failures": failures, "tested": 3}}}
    seen = Evidence([*healthy.nodes[:2], Node("cp3", "cp3", True, unreachable="timed out")], cluster)
    assert rank.ranked(seen)[0].fix.text.startswith(fix)
