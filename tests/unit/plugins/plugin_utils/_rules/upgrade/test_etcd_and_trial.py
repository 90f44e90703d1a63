# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans with etcd's intermediate patch, an etcd pin, a trial, and the data of an older snapshot."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import upgrade_plan
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade.assemble import Seen
from ansible_collections.kubeops.cluster.plugins.module_utils._version import etcd
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.plan import UpgradePlan, one_by_one, plan

from .test_gates import NODES, STATIC, TODAY, Data, healthy_cluster, healthy_node

CONTROL_PLANES = NODES[:3]


def cluster(etcd_version: str = "3.6.6", **more: Any) -> Data:
    """Kubernetes 1.35.6, whose etcd leader is cp1."""
    found = {**healthy_cluster(), **more}
    for member in found["etcd"]["members"]:
        member["version"] = etcd_version
    return found


def in_trial(*names: str) -> Data:
    """These control planes run 1.36.3, as the API reports it."""
    found = cluster()
    found["api_servers"].update(dict.fromkeys(names, "v1.36.3"))
    for pod in found["components"]:
        if pod["node"] in names and pod["component"] in STATIC:
            pod.update(image=f"registry.k8s.io/{pod['component']}:v1.36.3", previous="v1.35.6")
    return found


def bundle(version: str, *tags: str) -> Data:
    images = [{"kind": "image", "name": f"registry.k8s.io/etcd:{tag}", "kubernetes": [f"v{version}"]} for tag in tags]
    return {"files": images}


def planned(seen: Data, target: str, **options: Any) -> UpgradePlan:
    given = {**{name: spec.get("default") for name, spec in upgrade_plan.SPEC.items()}, "target": target, **options}
    nodes = {name: healthy_node(name) for name in NODES}
    return plan(Seen(seen, nodes), {}, upgrade_plan.options(given, one_by_one), TODAY)


def etcd_steps(found: UpgradePlan) -> list[str]:
    steps = [step for hop in found.path.hops for step in hop.steps if step.component == "etcd"]
    return [f"{step.node} {step.origin} {step.to}" for step in steps]


def everywhere(*changes: str) -> list[str]:
    return [f"{node} {change}" for change in changes for node in ("cp2", "cp3", "cp1")]


def messages(found: UpgradePlan, rule: str) -> str:
    findings = [one for verdict in found.verdicts if verdict.rule == rule for one in verdict.findings]
    return " ".join(f"{one.level}: {one.message}" for one in findings)


@pytest.mark.parametrize("source", [{}, bundle("1.36.3", "3.6.8-0", "3.5.32-0")], ids=["registry", "bundle"])
def test_every_member_gets_the_patch_before_any_gets_the_next_minor(source: Data) -> None:
    found = planned(cluster("3.5.21"), "1.36.3", bundle=source)
    assert not found.errors
    assert etcd_steps(found) == everywhere("3.5.21 3.5.32", "3.5.32 3.6.8")
    assert found.path.hops[0].as_dict()["etcd_patch"] == "3.5.32-0"


def test_the_patch_belongs_to_the_step_that_needs_it() -> None:
    found = planned(cluster(), "1.37.0")
    assert not found.errors
    assert etcd_steps(found) == everywhere("3.6.6 3.6.8", "3.6.8 3.6.11", "3.6.11 3.7.0")
    assert [hop.as_dict().get("etcd_patch") for hop in found.path.hops] == [None, "3.6.11-0"]


def test_a_bundle_without_the_patch_is_refused() -> None:
    found = planned(cluster("3.5.21"), "1.36.3", bundle=bundle("1.36.3", "3.6.8-0"))
    assert [verdict.rule for verdict in found.errors] == ["floor.etcd"]
    assert "run build_bundle again" in found.as_dict()["table"]


@pytest.mark.parametrize(("tag", "added"), [("3.5.24-0", []), ("3.6.5-0", ["3.5.32-0"]), ("3.7.0-0", ["3.6.11-0"])])
def test_images_for_a_bundle(tag: str, added: list[str]) -> None:
    images = ["registry.k8s.io/pause:3.6", f"registry.k8s.io/etcd:{tag}"]
    assert etcd.with_intermediate(images) == [*images, *(f"registry.k8s.io/etcd:{one}" for one in added)]


@pytest.mark.parametrize(
    ("running", "target", "options", "said", "steps"),
    [
        ("3.5.21", "1.35.6", {}, "warning: etcd is pinned to 3.5.21", []),
        ("3.5.21", "1.35.6", {"unpin_etcd": True}, "removes the pin", everywhere("3.5.21 3.5.32", "3.5.32 3.6.6")),
        ("3.5.32", "1.36.3", {}, "error: etcd is pinned to 3.5.32", []),
        ("3.5.21", "1.36.3", {"etcd_upgrade": False}, "", []),
        ("3.6.11", "1.36.3", {}, "", []),
        ("3.6.11", "1.36.3", {"unpin_etcd": True}, "create_cluster would downgrade etcd", []),
    ],
)
def test_a_pin(running: str, target: str, options: Data, said: str, steps: list[str]) -> None:
    found = planned(cluster(running, etcd_pinned=True), target, **options)
    assert said in messages(found, "gate.etcd_pin") if said else not messages(found, "gate.etcd_pin")
    assert etcd_steps(found) == steps


@pytest.mark.parametrize("done", [(), ("cp2",), CONTROL_PLANES])
def test_a_trial_changes_only_the_static_pods_that_are_left(done: tuple[str, ...]) -> None:
    found = planned(in_trial(*done), "1.36.3", trial=True)
    assert not found.errors
    steps = {(step.node, step.component) for hop in found.path.hops for step in hop.steps}
    assert steps == {(node, part) for node in CONTROL_PLANES if node not in done for part in STATIC}


def test_the_commit_is_the_whole_upgrade() -> None:
    found = planned(in_trial(*CONTROL_PLANES), "1.36.3")
    assert not found.errors
    assert found.path == planned(cluster(), "1.36.3").path


@pytest.mark.parametrize(
    ("seen", "target", "trial", "said"),
    [
        (cluster(), "1.37.0", True, "a trial covers one minor version"),
        (cluster(api_servers={"cp1": "v1.36.3"}), "1.36.3", True, "cannot start during an upgrade"),
        (in_trial("cp1"), "1.35.6", False, "a trial of 1.36.3 is in progress"),
        (in_trial("cp1"), "1.36.5", True, "a trial of 1.36.3 is in progress"),
    ],
)
def test_refusals_of_a_trial(seen: Data, target: str, trial: bool, said: str) -> None:
    found = planned(seen, target, trial=trial)
    assert said in messages(found, "road") and not found.path.hops


@pytest.mark.parametrize(("target", "kinds"), [("1.35.6", ["catch_up"]), ("1.36.3", ["catch_up", "minor"])])
def test_the_configuration_of_an_older_snapshot_is_upgraded(target: str, kinds: list[str]) -> None:
    hops = planned(cluster(configured="v1.34.3"), target).path.hops
    assert [hop.kind for hop in hops] == kinds
    assert [step.component for step in hops[0].steps] == ["kubeadm-config"]
