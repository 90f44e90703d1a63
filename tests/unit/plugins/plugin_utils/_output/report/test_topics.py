# SPDX-License-Identifier: GPL-3.0-or-later
"""The status and headline value of each subject, and what needs attention."""

from __future__ import annotations

from datetime import timedelta
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import certificates, checks, topics
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report.topics import Section

from .sample import CHECK, ILL, NOW, WELL, ago, certificate, finding, measure, snapshot


def section(name: str, parts: dict[str, Any], later: timedelta = timedelta()) -> Section:
    return next(one for one in topics.sections(parts, NOW + later) if one.name == name)


def concerns(name: str, parts: dict[str, Any], later: timedelta = timedelta()) -> list[str]:
    return [f"{one.level}: {one.text}" for one in section(name, parts, later).topic.concerns]


@pytest.mark.parametrize(
    ("name", "level", "figure", "text"),
    [
        ("check", "ok", "OK", "4 checks of 5 hosts"),
        ("certificates", "ok", "345 days", "until the first of 32 expires, admin.conf on cp1"),
        (
            "backups",
            "ok",
            "2 hours",
            "since the last usable snapshot, in 2 locations; the newest off-site backup could not rebuild the cluster",
        ),
        ("drift", "ok", "None", "5 hosts without drift"),
        ("support", "ok", "1.36.3", "supported until 28 Jun 2027"),
        ("upgrade", "ok", "100 %", "of API requests that succeeded in upgrade_cluster"),
    ],
)
def test_a_cluster_that_is_well(name: str, level: str, figure: str, text: str) -> None:
    topic = section(name, WELL).topic
    assert (topic.level, topic.figure, topic.text, topic.concerns) == (level, figure, text, ())


def test_without_any_part() -> None:
    found = topics.sections({}, NOW)
    assert {one.topic.level for one in found} == {"unknown"}
    assert "upgrade" not in [one.name for one in found]


def test_certificates_end_while_nobody_looks() -> None:
    assert section("certificates", WELL, timedelta(days=346)).topic.figure == "Expired"
    assert concerns("certificates", WELL, timedelta(days=3)) == ["warning: Certificates: last checked 3 days ago"]


def test_certificates_with_the_same_fault_are_one_concern() -> None:
    fault = {"id": "mode", "message": "everybody can read its key", "fix": "chmod 0600"}
    rows = [certificate("apiserver", host, 300, "critical", **fault) for host in ("cp1", "cp2")]
    part = {"at": ago(), "certificates": rows, "left_out": [], "not_checked": {}}
    assert concerns("certificates", {"certificates": part}) == [
        "error: apiserver on cp1, cp2: everybody can read its key"
    ]


def test_places_on_the_line_of_certificates() -> None:
    places = [certificates.place(days) for days in (-3, 0, 7, 365, 3650, 9999)]
    assert places == sorted(places)
    assert (places[0], places[1], places[-1]) == (0.0, certificates.TODAY, 100.0)


@pytest.mark.parametrize(
    ("rows", "found"),
    [
        ([], ["error: There is no usable etcd snapshot"]),
        ([snapshot("a", 3)], ["warning: The last usable etcd snapshot is 3 days old"]),
        ([snapshot("a", 1), snapshot("b", 0.5, unproven=True)], []),
        ([snapshot("a", 1, fault="size differs")], ["error: There is no usable etcd snapshot"]),
        ([snapshot("a", 1, quorum_lost=True)], ["error: etcd had no quorum when its last snapshot was taken"]),
    ],
    ids=["none", "old", "untested beside a good one", "broken", "quorum"],
)
def test_backups(rows: list[Any], found: list[str]) -> None:
    assert concerns("backups", {"backups": {"at": ago(), "places": {"cp2": rows}}}) == found


@pytest.mark.parametrize(
    ("version", "level", "text"),
    [
        ("1.34.3", "warning", "end of life since 27 Oct 2026"),
        ("1.35.6", "ok", "supported until 28 Feb 2027"),
        ("1.99.0", "unknown", "Its end-of-life date is unknown."),
    ],
)
def test_support(version: str, level: str, text: str) -> None:
    topic = section("support", {"support": {"at": ago(), "kubelets": {"cp1": version}}}).topic
    assert (topic.level, topic.text) == (level, text)


def test_the_newest_look_counts() -> None:
    """check_cluster looks at certificates, too, and so does check_certificates."""
    message = {"rule": "a", "level": "error", "hosts": ["cp1"], "message": "it ends", "fix": "renew it"}
    row = {
        "name": "certificates",
        "title": "Certificates",
        "status": "error",
        "summary": "one ends",
        "findings": [message],
    }
    parts = {**WELL, "check": {**CHECK, "status": "error", "checks": [row]}}
    assert section("certificates", parts).topic.text == "one ends"
    assert concerns("check", parts) == ["error: cp1: it ends"]
    parts["certificates"] = {**WELL["certificates"], "at": ago(minutes=5)}
    assert section("certificates", parts).topic.figure == "345 days"
    assert concerns("check", parts) == []


def test_the_host_nearest_to_a_limit() -> None:
    measures = section("check", ILL).topic.detail.measures
    assert measures[2].title == "etcd: Slowest write"
    assert [(one.value, one.host, one.share) for one in measures] == [
        ("35.1 %", "cp1", 43.9), ("61 %", "w2", 71.8), ("212 ms", "cp2", 100.0)
    ]  # fmt: skip


def test_findings_that_are_alike_are_one() -> None:
    def found(host: str, load: int) -> dict[str, Any]:
        return {"rule": "cpu", "level": "warning", "hosts": [host], "message": f"load {load} %", "fix": "add CPUs"}

    def texts(*rows: dict[str, Any]) -> list[str]:
        return [one.text for one in checks.findings({"status": "warning", "findings": rows})]

    assert texts(found("cp1", 90), found("w1", 90)) == ["cp1, w1: load 90 %"]
    assert texts(found("cp1", 90), found("w1", 85)) == ["cp1: load 90 % (also w1)"]
    assert texts(found("cluster", 90)) == ["Load 90 %"]


def test_a_part_has_more_detail_than_a_newer_check_that_agrees() -> None:
    row = {"name": "certificates", "title": "Certificates", "status": "ok", "summary": "66 are fine", "findings": []}
    parts = {**WELL, "check": {**CHECK, "checks": [row]}}
    assert section("certificates", parts).topic.figure == "345 days"


def test_a_certificate_without_a_date() -> None:
    """The scheduler is down, so nothing is known of the certificate that it serves."""
    down = certificate("kube-scheduler", "cp1", 0, "broken", id="not_served", message="no connection", fix="start it")
    part = {**WELL["certificates"], "certificates": [{**down, "not_after": ""}]}
    assert concerns("certificates", {"certificates": part}) == ["error: kube-scheduler on cp1: no connection"]


def test_one_unusable_part_leaves_the_other_sections() -> None:
    parts = {**WELL, "support": {"at": ago(hours=1), "kubelets": {"w1": "unknown"}}}
    assert "could not be shown" in concerns("support", parts)[0]
    assert section("backups", parts).topic.level == "ok"


@pytest.mark.parametrize(("has_support", "number"), [(True, 0), (False, 1)])
def test_the_end_of_life_is_named_once(has_support: bool, number: int) -> None:
    found = [finding("versions.support", "warning", ["cluster"], "end of life in 9 days", "upgrade")]
    check = {"name": "versions", "title": "Versions", "status": "warning", "summary": "", "findings": found}
    parts = {"check": {**CHECK, "checks": [check]}, **({"support": WELL["support"]} if has_support else {})}
    assert len(concerns("check", parts)) == number


@pytest.mark.parametrize(("parts", "level"), [(WELL, "ok"), (ILL, "warning")])
def test_a_bar_has_the_level_of_its_check(parts: dict[str, Any], level: str) -> None:
    above = [measure("etcd_fragmentation_percent", "Fragmentation", "%", "cp1", 70, 50)]
    assert checks.topic({**parts["check"], "measures": above}, NOW).detail.measures[0].level == level
