# SPDX-License-Identifier: GPL-3.0-or-later
"""check_fleet: distributions, their end of life and advice, saved results, and the order of clusters.

None of the other distributions has run here. Their versions and labels have the forms that their projects publish.
"""

from __future__ import annotations

import json
import re
from dataclasses import replace
from datetime import date, timedelta
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import predict
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.model import Budget, Pod
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue, load
from ansible_collections.kubeops.cluster.plugins.module_utils._pki.model import Certificate
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import Minor
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.playbooks import BY_NAME
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.fleet import distributions, document, saved
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.fleet.model import (
    UNREACHABLE,
    Context,
    Failure,
    Login,
    Saved,
    Seen,
    Standard,
)

from tests.unit.plugins.plugin_utils._rules.check import test_check as checked
from tests.unit.plugins.plugin_utils._rules.check.test_check import NOW

Data = dict[str, Any]
STANDARD = Standard(NOW)
DAY = timedelta(days=1)
KUBEADM = "kubeadm.alpha.kubernetes.io/cri-socket"


def certificate(days_left: float, lifetime: float = 365) -> Certificate:
    [made] = load.certificates(issue.make_ca(issue.make_key("ecdsa-p256"), "api", NOW, DAY))
    return replace(made, not_before=NOW + (days_left - lifetime) * DAY, not_after=NOW + days_left * DAY)


def node(version: str, *marks: str, ready: bool = True) -> Data:
    fields = {"name": "n1", "ready": ready, "version": version, "marks": list(filter(distributions.is_mark, marks))}
    return {**dict.fromkeys(document.NODE_FIELDS, ""), **fields}


def cluster(
    version: str = "v1.36.3", *marks: str, name: str = "prod", server: str = "https://api", **parts: Any
) -> Seen:
    healthy = {
        "version": version, "uid": f"uid-{name}", "nodes": [node(version, *marks)], "components": [], "webhooks": [],
        "deprecated_apis": [], "apis": {"names": [], "aggregated": []}, "budgets": predict.Seen((), ()),
        "served": certificate(300),
    }  # fmt: skip
    context = Context(name, cluster="kubernetes", server=server, login=Login("certificate", certificate(200)))
    return Seen(name, context, parts={**healthy, **parts})


def result(seen: Seen, standard: Standard = STANDARD) -> Data:
    return document.cluster(seen, standard)


def statuses(seen: Seen) -> dict[str, str]:
    """Checks that are not ok, without those that need a saved result."""
    checks = result(seen)["checks"]
    return {
        name: one["status"]
        for name, one in checks.items()
        if one["status"] != "ok" and (seen.saved or name not in saved.TITLES)
    }


DISTRIBUTIONS = [
    ("EKS", cluster("v1.33.5-eks-a737599")),
    ("EKS", cluster("v1.33.5", server="https://0123abcd.gr7.eu-west-1.eks.amazonaws.com")),
    ("GKE", cluster("v1.33.5-gke.1080000")),
    ("AKS", cluster("v1.33.5", "kubernetes.azure.com/cluster")),
    ("AKS", cluster("v1.33.5", server="https://prod-dns-1a2b3c.hcp.westeurope.azmk8s.io:443", nodes=[])),
    ("TKE", cluster("v1.33.5-tke.6")),
    ("OpenShift", cluster("v1.33.5+4f0dd4d", "node.openshift.io/os_id")),
    ("RKE2", cluster("v1.33.5+rke2r1")),
    ("k3s", cluster("v1.33.5+k3s1")),
    ("k0s", cluster("v1.33.5+k0s")),
    ("k0s", cluster("v1.33.5", nodes=[], apis={"names": ["v1beta2.autopilot.k0sproject.io"], "aggregated": []})),
    ("RKE", cluster("v1.33.5", "rke.cattle.io/internal-ip")),
    ("kops", cluster("v1.33.5", "kops.k8s.io/instancegroup")),
    ("minikube", cluster("v1.33.5", KUBEADM, "minikube.k8s.io/version")),
    ("kind", cluster("v1.33.5", KUBEADM, "kind://docker/kind/kind-control-plane")),
    ("Cluster API", cluster("v1.33.5", KUBEADM, "cluster.x-k8s.io/machine")),
    ("KubeSphere", cluster("v1.33.5", KUBEADM, apis={"names": ["v1beta1.tenant.kubesphere.io"], "aggregated": []})),
    ("other", cluster("v1.33.5+vmware.1")),
    ("unknown", cluster("v1.33.5")),
    ("kubeadm", cluster("v1.33.5", KUBEADM)),
]


@pytest.mark.parametrize(("name", "seen"), DISTRIBUTIONS, ids=[name for name, __ in DISTRIBUTIONS])
def test_a_distribution_gets_its_own_dates_and_advice(name: str, seen: Seen) -> None:
    found = result(seen)
    assert (found["distribution"], found["version"], found["checks"]["skew"]["status"]) == (name, "1.33.5", "ok")
    upstream = name in ("k0s", "kops", "minikube", "kind", "Cluster API", "KubeSphere", "unknown", "kubeadm")
    assert found["end_of_life"] == ("2026-06-28" if upstream else "2025-07-31" if name == "RKE" else None)
    assert found["status"] == ("warning" if found["end_of_life"] else "unknown")
    nodes = [{**one, "ready": False, "version": "v1.36.0"} for one in seen.nodes]
    context = replace(seen.context, login=Login("certificate", certificate(1)))
    sick = result(replace(seen, context=context, parts={**seen.parts, "nodes": nodes, "served": certificate(-1)}))
    named = set(re.findall(r"\w+", json.dumps([one["findings"] for one in sick["checks"].values()]))) & {*BY_NAME}
    assert sick["status"] == "error" and bool(named) == (name == "kubeadm")


@pytest.mark.parametrize(
    ("version", "given", "status", "figure"),
    [
        ("v1.36.3", None, "ok", "187 days"),
        ("v1.28.2", None, "warning", "ended"),
        ("v1.99.0", None, "unknown", "unknown"),
        ("v1.33.5-eks-a737599", date(2027, 7, 29), "ok", "218 days"),
        ("v1.33.5-eks-a737599", date(2026, 12, 24), "warning", "1 day"),
        ("v1.33.5-eks-a737599", date(2026, 12, 22), "warning", "ended"),
        ("v1.21.5+k3s2", None, "warning", "ended upstream"),
        ("v1.30.4-gke.1", None, "warning", "ended upstream"),
        ("v1.99.0+k3s1", None, "unknown", "unknown"),
        ("nightly", None, "unknown", "unknown"),
    ],
)
def test_support(version: str, given: date | None, status: str, figure: str) -> None:
    standard = Standard(NOW, end_of_life={("EKS", Minor(1, 33)): given} if given else {})
    found = result(cluster(version), standard)["checks"]["support"]
    assert (found["status"], found["figure"]) == (status, figure)


def test_a_vendors_date_has_no_maintenance_period() -> None:
    """Not even if it is the same day as upstream's."""
    standard = Standard(NOW.replace(year=2027, month=5), end_of_life={("k3s", Minor(1, 36)): date(2027, 6, 28)})
    standard = replace(standard, limits=replace(standard.limits, support_days=5))
    assert result(cluster("v1.36.3+k3s1"), standard)["checks"]["support"]["status"] == "ok"


PODS = (Pod("db", "db-0", "n1", labels={"app": "db"}),)
ALL = Budget("db", "all", {}, allowed=0, healthy=1, desired=1, expected=1)
OLD_API = {"group": "", "version": "v1", "resource": "endpoints", "removed_release": ""}


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ({}, {}),
        ({"nodes": [node("v1.36.3", ready=False)]}, {"nodes": "error"}),
        ({"nodes": [node("v1.33.0")]}, {}),
        ({"nodes": [node("v1.32.9")]}, {"skew": "error"}),
        ({"nodes": [node("")]}, {"skew": "unknown"}),
        (
            {
                "components": [
                    {"node": "n1", "component": "kube-scheduler", "tag": "v1.34.1-rke2r1-build20250910", "marks": []}
                ]
            },
            {"skew": "error"},
        ),
        ({"served": certificate(20)}, {"server_certificate": "warning"}),
        ({"served": certificate(5)}, {"server_certificate": "error"}),
        ({"served": certificate(5, lifetime=7)}, {}),
        ({"deprecated_apis": [OLD_API]}, {}),
        ({"deprecated_apis": [{**OLD_API, "removed_release": "1.40"}]}, {"deprecated_apis": "warning"}),
        ({"webhooks": [{**checked.HOOK, "serving": False}]}, {"extensions": "error"}),
        ({"budgets": predict.Seen((), PODS, (ALL,))}, {"budgets": "warning"}),
        ({"budgets": predict.Seen((), PODS, (replace(ALL, owner="Cluster/db"),))}, {}),
        (
            {"budgets": predict.Seen((), PODS, (replace(ALL, allowed=1), replace(ALL, allowed=1, name="b")))},
            {"budgets": "warning"},
        ),
    ],
)
def test_each_fault_shows_in_its_own_column(parts: Data, expected: dict[str, str]) -> None:
    assert statuses(cluster(**parts)) == expected


@pytest.mark.parametrize("part", sorted(set(cluster().parts) - {"uid"}))
def test_a_cluster_with_an_unread_part_is_never_ok(part: str) -> None:
    seen = cluster()
    without = replace(seen, parts={name: one for name, one in seen.parts.items() if name != part}, unread={part: "no"})
    assert (result(seen)["status"], result(without)["status"]) == ("ok", "unknown")


@pytest.mark.parametrize(("days_left", "status"), [(50, "ok"), (2, "warning"), (-1, "error")])
def test_a_token_that_states_its_end(days_left: int, status: str) -> None:
    seen = cluster()
    login = Login("token", valid=(NOW - 40 * DAY, NOW + days_left * DAY))
    assert result(replace(seen, context=replace(seen.context, login=login)))["status"] == status


def kept(days_ago: int = 1, seen: Any = None, **values: Any) -> Saved:
    made = replace(
        checked.made(seen or checked.healthy()), checked_at=f"{NOW - days_ago * DAY:{document.TIME}}", **values
    )
    return saved.parse("check.json", made.as_json())


def test_a_saved_result_shows_its_age_and_stops_being_ok() -> None:
    fresh = result(replace(cluster(), saved=kept()))
    assert (fresh["status"], fresh["checks"]["backups"]["figure"]) == ("ok", "1 h old (24 hours ago)")
    assert {
        "check": "saved",
        "what": "First certificate on the nodes",
        "at": "2027-10-18T05:00:00Z",
        "days": 299,
    } in fresh["expiries"]
    assert statuses(replace(cluster(), saved=kept(9))) == dict.fromkeys(("backups", "drift", "saved"), "unknown")


def test_what_check_cluster_left_out_is_unknown_and_its_errors_count() -> None:
    seen = replace(checked.of_node(paths=[checked.SILENT])(checked.healthy()), kubespray=True)
    assert statuses(replace(cluster(), saved=kept(seen=seen))) == {"drift": "unknown", "saved": "error"}


OFF = Seen("off", Context("off", cluster="production", server="https://off"), Failure(UNREACHABLE, "refused"))
TWO = [cluster(name="a", server="https://a"), cluster(name="b", server="https://b")]


@pytest.mark.parametrize(
    ("clusters", "values", "owners"),
    [
        (TWO, {"uid": "uid-b", "cluster": "a"}, ["b"]),
        (TWO, {"uid": "", "cluster": "a"}, ["a"]),
        (TWO, {"uid": "of a cluster that was rebuilt", "cluster": "a"}, [None]),
        (TWO, {"uid": "", "cluster": "kubernetes"}, [None]),
        (TWO[:1], {"uid": "", "cluster": "kubernetes"}, ["a"]),
        ([*TWO, OFF], {"uid": "uid-off"}, ["off"]),
    ],
)
def test_whose_result_it_is(clusters: list[Seen], values: Data, owners: list[str | None]) -> None:
    """None is a row of its own."""
    assert [seen.context and seen.name for seen in saved.attach(clusters, [kept(**values)]) if seen.saved] == owners


def test_the_newest_result_counts() -> None:
    results = [kept(1, uid="uid-a"), kept(5, uid="uid-a"), kept(7, uid="", cluster="a")]
    assert [seen.saved for seen in saved.attach(TWO, results)] == [results[0], None]


@pytest.mark.parametrize("text", ["", "[]", "{}", '{"format": 2}', '{"format": 1, "clusters": []}'])
def test_other_files_are_no_results(text: str) -> None:
    with pytest.raises(ValueError, match=r"Expecting|Error|format"):
        saved.parse("file", text)


FLEET = [
    cluster(name="fine"),
    cluster(name="fine-but-sooner", served=certificate(90)),
    cluster("v1.36.3-eks-a737599", name="eks"),
    cluster("v1.33.4", name="old"),
    OFF,
    cluster(name="worst", nodes=[node("v1.30.0", ready=False)]),
]


def test_the_most_urgent_is_first_and_fails_the_run() -> None:
    found = document.build(FLEET, STANDARD)
    order = ["worst", "off", "old", "eks", "fine-but-sooner", "fine"]
    assert [row["name"] for row in found["clusters"]] == order
    assert [document.due(found, level) for level in ("never", "error", "warning")] == [[], order[:2], order[:4]]


def test_metrics_have_no_value_for_what_is_unknown() -> None:
    lines = document.metrics(document.build(FLEET, STANDARD)).splitlines()
    assert {
        'kubeops_fleet_status{cluster="off"} 3',
        'kubeops_fleet_check_status{cluster="eks",check="support"} 1',
        'kubeops_fleet_info{cluster="eks",distribution="EKS",version="1.36.3"} 1',
        'kubeops_fleet_nodes{cluster="worst",ready="false"} 1',
        f'kubeops_fleet_expiry_timestamp_seconds{{cluster="fine",check="login"}} {(NOW + 200 * DAY).timestamp():.0f}',
    } <= set(lines)
    assert not [line for line in lines if re.match(r'kubeops_fleet_(nodes|expiry\w+)\{cluster="off"', line)]
