# SPDX-License-Identifier: GPL-3.0-or-later
"""kubeops_version: "1.37" becomes one release for the whole run."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import exact_version
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.document import Document
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.rehearsal import Rehearsal, play, playbook

GROUPS = {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}
OFFERED = ["1.37.0", "1.37.10", "1.37.9", "1.37.11-rc.0"]
CREATE, UPGRADE, REPAIR = "create_cluster", "upgrade_cluster", "repair_cluster"


def node(kubelet: str = "", *, server: str = "", kubeadm: str = "", state: str = "complete") -> dict[str, Any]:
    versions = {"kubelet": kubelet, "kubeadm": kubeadm or server or kubelet}
    facts = {
        "binaries": {name: {"version": f"v{version}"} for name, version in versions.items() if version},
        "kubernetes": {"state": state, "components": {"kube-apiserver": {"version": f"v{server}"}} if server else {}},
    }
    return {"ansible_facts": {"kubeops_node": facts}}


BARE, DEAD = node(state="absent"), {"failed": True, "rule": "unreachable", "msg": "no route to host"}


def at(version: str) -> list[dict[str, Any]]:
    return [node(version, server=version), node(version, server=version), node(version)]


class Machines:
    """cp1, cp2 and w1."""

    def __init__(self, facts: list[dict[str, Any]], offered: list[str], has_api: bool = True) -> None:
        self.facts, self.offered, self.has_api = dict(zip(("cp1", "cp2", "w1"), facts)), offered, has_api
        self.worker: dict[str, Any] = {}

    def run_on(self, host: str, module: str, _options: object) -> dict[str, Any]:
        return self.facts[host] if module.endswith("node_facts") else {"versions": self.offered, "complaint": ""}

    def run(self, _module: str, _options: object) -> tuple[str, dict[str, Any]]:
        if not self.has_api:
            return "", {"failed": True}
        binaries = {name: facts["ansible_facts"]["kubeops_node"]["binaries"] for name, facts in self.facts.items()}
        nodes = [
            {"name": name, "version": own["kubelet"]["version"], "ready": True, "roles": [], "addresses": []}
            for name, own in binaries.items()
        ]
        nodes[-1].update(self.worker)
        return "cp1", {"ansible_facts": {"kubeops_cluster": {"nodes": nodes}}}


def resolved(name: str, machines: Any, of_worker: str = "", **variables: Any) -> str | None:
    variables = {"kubeops_version": "1.37", **variables}
    hostvars = {"cp1": variables, "cp2": variables, "w1": {"kubeops_version": of_worker} if of_worker else variables}
    play_vars = {"groups": GROUPS, "hostvars": hostvars, "inventory_hostname": "cp1", "ansible_play_hosts": [*hostvars]}
    options = {"playbook": name, "upgrades": name == UPGRADE}
    return exact_version.resolve(machines, Host({**variables, **play_vars}), options).get("version")


CASES = {
    "a new cluster": (CREATE, [BARE] * 3, "1.37.10"),
    "an interrupted creation": (CREATE, [BARE, node("1.37.9", state="absent"), BARE], "1.37.9"),
    "no upgrade by create_cluster": (CREATE, at("1.37.0"), "1.37.0"),
    "a control plane node joins": (CREATE, [node("1.37.9", state="absent"), *at("1.37.0")[1:]], "1.37.0"),
    "only workers are left": ("rebuild_cluster", [BARE, DEAD, node("1.37.0")], "1.37.0"),
    "a repair before the upgrade": (REPAIR, at("1.36.3"), "1.36.3"),
    "a minor upgrade": (UPGRADE, at("1.36.3"), "1.37.10"),
    "a patch upgrade": (UPGRADE, at("1.37.0"), "1.37.10"),
    "no downgrade to an old mirror": (UPGRADE, at("1.37.12"), "1.37.12"),
    "only kubeadm": (UPGRADE, [node("1.36.3", server="1.36.3", kubeadm="1.37.9"), *at("1.36.3")[1:]], "1.37.9"),
    "one API server": (UPGRADE, [at("1.37.0")[0], node("1.37.0", server="1.37.9"), node("1.37.0")], "1.37.9"),
    "all but the workers": (UPGRADE, [*at("1.37.9")[:2], node("1.36.3")], "1.37.9"),
    "an earlier step": (UPGRADE, [*at("1.36.3")[:2], node("1.35.6")], "1.37.10"),
}  # fmt: skip


@pytest.mark.parametrize(("name", "facts", "version"), CASES.values(), ids=CASES)
def test_the_release(name: str, facts: list[dict[str, Any]], version: str) -> None:
    assert resolved(name, Machines(facts, OFFERED)) == version


@pytest.mark.parametrize(
    ("worker", "version"),
    [
        ({"name": "stranger"}, "1.37.10"),
        ({"ready": False}, "1.37.10"),
        ({"ready": False, "roles": ["control-plane"]}, "1.37.9"),
        ({"name": "renamed", "addresses": [{"type": "InternalIP", "address": "10.0.0.3"}]}, "1.37.9"),
    ],
)
def test_a_node_that_no_run_can_upgrade_does_not_hold_the_release(worker: dict[str, Any], version: str) -> None:
    machines = Machines([*at("1.37.9")[:2], node("1.37.0")], OFFERED)
    machines.worker = worker
    assert resolved(UPGRADE, machines, ansible_host="10.0.0.3") == version


def test_an_api_outage_does_not_change_the_target() -> None:
    assert resolved(UPGRADE, Machines(at("1.37.9"), OFFERED, has_api=False)) == "1.37.9"


def test_a_rollback_and_a_repair_need_no_package_source() -> None:
    assert resolved(UPGRADE, Machines(at("1.37.0"), []), upgrade_cluster_mode="rollback") == "1.37.0"
    assert resolved(REPAIR, Machines([DEAD] * 3, [])) is None


@pytest.mark.parametrize(("name", "facts"), [(CREATE, [BARE] * 3), (UPGRADE, at("1.36.3"))])
def test_an_approved_plan_keeps_its_release(tmp_path: Path, name: str, facts: list[dict[str, Any]]) -> None:
    plan = tmp_path / "plan.json"
    plan.write_text(Document(name, "kubernetes", "", (), (), version="1.37.9").as_json())
    assert resolved(name, Machines(facts, OFFERED), kubeops_approved_plan=str(plan)) == "1.37.9"


def test_a_bundle(tmp_path: Path) -> None:
    kubelets = [{"kind": "binary", "name": "kubelet", "version": f"v{version}"} for version in ("1.37.1", "1.38.0")]
    (tmp_path / "manifest.json").write_text(json.dumps({"files": kubelets}))
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path)}
    assert resolved(CREATE, Machines([BARE] * 3, OFFERED), **source) == "1.37.1"


@pytest.mark.parametrize(("given", "version"), [(1.37, "1.37.10"), ("v1.37", "1.37.10"), ("1.37.0", None)])
def test_forms(given: object, version: str | None) -> None:
    assert resolved(CREATE, Machines([BARE] * 3, OFFERED), kubeops_version=given) == version


@pytest.mark.parametrize(
    ("name", "facts", "variables", "told"),
    [
        (CREATE, [BARE] * 3, {"kubeops_version": 1.40}, "kubeops_version: '1.40'"),
        (REPAIR, at("1.30.1"), {"kubeops_version": "1.3"}, "kubeops_version: '1.30'"),
        (CREATE, at("1.36.3"), {}, "upgrade_cluster -e kubeops_version=1.37"),
        (CREATE, [BARE] * 3, {"kubeops_version": "1.38"}, "no 1.38 release was found in the repository"),
        (UPGRADE, at("1.38.0"), {"kubeops_version": "1.38"}, "no 1.38 release was found in the repository"),
        (CREATE, [BARE] * 3, {"of_worker": "1.37.0"}, "w1: 1.37.0"),
    ],
)
def test_refusals(name: str, facts: list[dict[str, Any]], variables: dict[str, Any], told: str) -> None:
    with pytest.raises(Refusal) as refusal:
        resolved(name, Machines(facts, OFFERED), **variables)
    assert told in f"{refusal.value.what} {refusal.value.seen} {refusal.value.fix}"


@pytest.mark.oldest_core
def test_each_playbook_of_a_run_gives_its_release_to_all_hosts(tmp_path: Path) -> None:
    def first_play(*variables: str) -> dict[str, Any]:
        return playbook("common/inventory", playbook_needs=["control_plane"], playbook_variables=variables)

    def expect(version: str) -> dict[str, Any]:
        that = [f"{name} == '{version}'" for name in ("kubeops_version", "hostvars.w1.kubeops_version")]
        return play("control_plane", {"assert": {"that": that}})

    answers = {
        "preflight": {"joining": []},
        "node_facts": at("1.37.0")[0],
        "cluster_facts": {"ansible_facts": {"kubeops_cluster": {"nodes": []}}},
        "package_versions": {"versions": OFFERED},
    }
    plays = [first_play(), expect("1.37.0"), first_play("kubeops_version"), expect("1.37.10")]
    done = Rehearsal(tmp_path, GROUPS, answers=answers).run_plays(plays, "--limit=cp2", kubeops_version="1.37")
    assert done.returncode == 0 and done.stdout.count("All assertions passed") == 2, done.stdout + done.stderr
