# SPDX-License-Identifier: GPL-3.0-or-later
"""An external etcd that kubeadm init would reject is refused before any change."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import Finding
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed

from .test_rules import LIMITS, complete, play

BUNDLE = {
    "files": [
        {"kind": "tool", "name": "etcd", "version": "v3.5.16", "kubernetes": ["v1.33.4", "v1.34.3"]},
        {"kind": "tool", "name": "etcd", "version": "v3.6.8", "kubernetes": ["v1.36.3"]},
    ]
}
EXTRA = {"InitConfiguration": {"nodeRegistration": {"ignorePreflightErrors": ["ExternalEtcdVersion"]}}}


def refused(given: dict[str, Any]) -> list[Finding]:
    return [one for one in rules.check(Observed(**given), LIMITS) if one.rule == "etcd.version"]


@pytest.mark.parametrize(
    ("kubernetes", "etcd", "least"),
    [
        ("1.33.5", "3.5.16", ""),
        ("1.33.5", "3.5.10", "3.5.11"),
        ("1.33.6", "3.5.16", "3.5.24"),
        ("1.34.1", "3.5.16", "3.5.21"),
        ("1.34.1", "3.5.21", ""),
        ("1.34.2", "3.5.21", "3.5.24"),
        ("1.36.3", "3.5.24", ""),
        ("1.36.3", None, ""),
    ],
)
def test_the_minimum_depends_on_the_patch_release(kubernetes: str, etcd: str | None, least: str) -> None:
    found = refused(play(etcd=True, kubeops_version=kubernetes, etcd_version=etcd))
    expected = {("error", "etcd_version", etcd, f"set etcd_version to {least} or newer")} if least else set()
    assert {(one.level, one.variable, one.value, one.fix.partition(";")[0]) for one in found} == expected


@pytest.mark.parametrize(
    ("variables", "named"),
    [
        ({"kubeops_version": "1.34.3"}, {("kubeops_bundle", "/b")}),
        ({"kubeops_version": "1.33.4"}, set()),
        ({"etcd_version": "3.5.16"}, set()),
        ({"etcd_kubernetes_version": "1.33.4"}, {("kubeops_bundle", "/b")}),
        ({"kubeops_version": "1.34.3", "etcd_source": "repository"}, set()),
    ],
)
def test_the_etcd_of_a_bundle(variables: dict[str, str], named: set[tuple[str, str]]) -> None:
    given = play(etcd=True, kubeops_package_source="bundle", kubeops_bundle="/b", **variables)
    given["around"] = replace(given["around"], bundle=BUNDLE, document={"/own/manifest.json": BUNDLE}.get)
    assert {(one.variable, one.value) for one in refused(given)} == named


@pytest.mark.parametrize(
    ("variables", "passes"),
    [
        ({"kubeops_ignore_preflight": ["SystemVerification"]}, False),
        ({"kubeops_ignore_preflight": ["ExternalEtcdVersion"]}, True),
        ({"kubeops_ignore_preflight": ["All"]}, True),
        ({"kubeops_ignore_preflight": ["externaletcdversion"]}, True),
        ({"kubeops_kubeadm_extra": EXTRA}, True),
    ],
)
def test_an_ignored_check(variables: dict[str, Any], passes: bool) -> None:
    assert (not refused(play(etcd=True, etcd_version="3.5.16", **variables))) == passes


@pytest.mark.parametrize(("empty", "passes"), [(["cp3"], True), (["cp1", "cp2", "cp3"], False)])
def test_a_join_passes_and_a_rebuild_does_not(empty: list[str], passes: bool) -> None:
    given = play(etcd=True, etcd_version="3.5.16")
    complete(given)
    for host in empty:
        given["facts"][host]["kubernetes"]["state"] = "absent"
    assert (not refused(given)) == passes


@pytest.mark.parametrize(
    ("directory", "running", "is_refused"),
    [
        (None, "", True),
        ("/var/lib/etcd", "", True),
        ("/var/lib/etcd-service", "", False),
        (None, "on the control planes", True),
        (None, "external", False),
    ],
)
def test_only_a_running_external_etcd_may_have_kubeadms_directory(
    directory: str | None, running: str, is_refused: bool
) -> None:
    given = play(**({"etcd_data_dir": directory} if directory else {}))
    given["inventory"] = replace(given["inventory"], groups={**given["inventory"].groups, "etcd": ["cp1", "w1"]})
    if running:
        complete(given)
        given["facts"]["cp1"]["kubernetes"]["made_with"] = {"etcd": running}
    found = [finding for finding in rules.check(Observed(**given), LIMITS) if finding.rule.endswith("beside_kubeadm")]
    assert [finding.hosts for finding in found] == ([("cp1",)] if is_refused else [])
