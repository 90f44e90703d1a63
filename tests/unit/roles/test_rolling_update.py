# SPDX-License-Identifier: GPL-3.0-or-later
"""Who takes part in a batch, workers that are down, and the course of a migration."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import REHEARSED, STAND_IN, Rehearsal, role

from .test_upgrade_cluster_run import HOP, ORDER, PATCH_HOP, PLAN, course, planned

DRAIN = "upgrade/upgrade_steps.py:drain"
FACTS = {"ansible_facts": {"kubeops_upgrade": {"name": "cp1", "binaries": {"kubelet": "1.35.6", "kubeadm": "1.35.6"}}}}


def of_workers(batches: list[list[str]], hop: dict[str, Any]) -> dict[str, Any]:
    groups = [{"name": "workers", "batches": batches}]
    order = {**ORDER, "control_planes": [], "kubelets": [], "batches": batches, "groups": groups}
    return {**PLAN, "order": order, "road": {"hops": [{**hop, "control_planes": []}], "target": hop["to"]}}


@FULL_ONLY
def test_batches_keep_their_order_and_other_hosts_run_no_task_for_them(tmp_path: Path) -> None:
    """The order is not the inventory's, and the nodes of a batch are drained before any of them is changed."""
    batches = [["w5"], ["w3", "w4"], ["w1", "w2"]]
    facts = {"ansible_facts": {"kubeops_upgrade": {**FACTS["ansible_facts"]["kubeops_upgrade"], "runtime": {}}}}
    answers = planned(upgrade_plan=of_workers(batches, PATCH_HOP), upgrade_node_facts=facts)
    answers["patch_facts"] = {"packages": [], "reboot": []}
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": [f"w{n}" for n in range(1, 7)]}, answers=answers)
    run = stage.run([role("patch_nodes")])
    assert run.returncode == 0, run.stdout
    work = course([call for call in stage.calls if call.module in ("node_hardening", "kubelet_upgrade")])
    assert work == " ".join(f"{' '.join(batch)}: node_hardening, kubelet_upgrade running" for batch in batches)
    first, last = (run.stdout.index(f"Patching: {nodes} of 5") for nodes in ("node 1", "nodes 4-5"))
    assert "[w6]" not in run.stdout[first:last]


@FULL_ONLY
def test_a_later_run_goes_on_without_a_worker_that_stays_cordoned(tmp_path: Path) -> None:
    facts = {"ansible_facts": {"kubeops_upgrade": {**FACTS["ansible_facts"]["kubeops_upgrade"], "runtime": {}}}}
    answers = planned(upgrade_plan=of_workers([["w2"]], PATCH_HOP), upgrade_node_facts=facts)
    answers.update(patch_facts={"packages": [], "reboot": []}, node_drain={"offline": {"w1": ["no pod"]}})
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": ["w1", "w2"]}, answers=answers)
    run = stage.run([role("patch_nodes")], upgrade_cluster_max_fail=1)
    assert run.returncode != 0 and "w1 stays cordoned" in run.stdout, run.stdout
    assert [call.host for call in stage.calls if call.module == "kubelet_upgrade"] == ["w2"], run.stdout
    locks = [index for index, call in enumerate(stage.calls) if call.asked.get("state") == "released"]
    assert locks == [len(stage.calls) - 1], stage.calls


@FULL_ONLY
def test_an_upgrade_never_connects_to_a_worker_that_is_down(tmp_path: Path) -> None:
    answers = planned(upgrade_plan=of_workers([["w2"]], HOP), upgrade_node_facts=FACTS)
    answers["upgrade_cluster_facts"].update(down=["w1"], not_ready=["w1"])
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": ["w1", "w2"]}, ["w1"], answers, builtins=STAND_IN)
    (tmp_path / "manifest.json").write_text("{}")
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path)}
    run = stage.run([role("upgrade_cluster")], kubeops_version="1.36.3", **source)
    assert run.returncode == 0, run.stdout
    asked = {call.module: call.asked for call in stage.calls}
    assert "w1" not in {call.host for call in stage.calls}
    assert (asked["upgrade_plan"]["down"], asked["kube_proxy_pod"]) == (["w1"], {"node": "w2"})
    assert "coredns_spread" in asked


@FULL_ONLY
@pytest.mark.parametrize("downloads", [False, True], ids=["before its turn", "in a download"])
def test_an_upgrade_goes_on_without_a_worker_that_dies(tmp_path: Path, downloads: bool) -> None:
    """A hook lets w2 die, and w3 shares its batch."""
    workers, answers_file = ["w1", "w2", "w3"], tmp_path / "answers"
    answers = planned(upgrade_plan=of_workers([["w1"], ["w2", "w3"]], HOP), upgrade_node_facts=FACTS)
    dead = {"away": ["w2"], "nodes_ready": {"not_ready": {"w2": "Ready is Unknown"}}}
    after = f"{{{{ lookup('file', '{answers_file}') | from_json | combine({dead}) | to_json }}}}"
    dies = {"ansible.builtin.copy": {"content": after, "dest": str(answers_file)}, "run_once": True}
    (tmp_path / "dies.yml").write_text(json.dumps([dies]))
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": workers}, answers=answers, builtins=STAND_IN)
    (tmp_path / "manifest.json").write_text("{}")
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path)}
    hooks = {"before_hop" if downloads else "after_node": str(tmp_path / "dies.yml")}
    run = stage.run([role("upgrade_cluster")], kubeops_version="1.36.3", upgrade_cluster_hooks=hooks, **source)
    assert run.returncode == (4 if downloads else 0), run.stdout
    assert (run.stdout + run.stderr).count("goes on without w2") == 1
    calls = [call for call in stage.calls if call.asked.get("state") != "pulled"]
    for module, hosts in {"kubelet_upgrade": ["w1", "w3"], "cluster_verify": ["cp1", "w1", "w3"]}.items():
        assert sorted(call.host for call in calls if call.module == module) == hosts
    assert [call.asked for call in stage.calls if call.module == "kube_proxy_pod"][-1] == {"node": "w3"}


@FULL_ONLY
def test_kube_proxy_is_replaced_while_a_node_outside_the_run_is_not_ready(tmp_path: Path) -> None:
    answers = planned(upgrade_plan=of_workers([["w2"]], HOP), upgrade_node_facts=FACTS)
    answers["upgrade_cluster_facts"].update(down=[], not_ready=["w1"])
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": ["w2"]}, answers=answers, builtins=STAND_IN)
    (tmp_path / "manifest.json").write_text("{}")
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path)}
    run = stage.run([role("upgrade_cluster")], kubeops_version="1.36.3", **source)
    assert run.returncode == 0, run.stdout
    assert [call.asked for call in stage.calls if call.module == "kube_proxy_pod"] == [{"node": "w2"}]


@FULL_ONLY
def test_a_migration_finishes_a_half_changed_node_before_its_plan(tmp_path: Path) -> None:
    """w1 is down. w2 is not Ready either, because an interrupted run has broken it."""
    workers = ["w2", "w3"]
    migration: dict[str, Any] = {
        "pending": ["w2"], "due": {name: ["cgroup_version"] for name in workers}, "kinds": ["cgroup_version"],
        "reboots": workers, "begins": True, "records": {"begin": {}, "nodes": {}}, "work": {}, "text": "",
        "settings": {"cgroup_version": {name: {} for name in workers}},
        "before": [], "after": [], "findings": [], "stops_static_pods": False,
    }  # fmt: skip
    taking_part = {"unjoined_hosts": [], "down": ["w1"], "hosts": {}, "probe_host": "cp1", "load_balancers": []}
    answers = planned(upgrade_plan=of_workers([["w3"]], PATCH_HOP), upgrade_node_facts=FACTS)
    answers.update(
        {
            "migration": {"state": {"name": "node"}},
            "migration/plan.py:questions": {"state": {"record": {}}},
            "migration/plan.py:plan": migration,
            "migration/plan.py:outcome": {"finishes": False},
            "upgrade/upgrade.py:down_hosts": {"hosts": ["w1", "w2"]},
            "upgrade/upgrade.py:participants": {**taking_part, "stops": [""]},
            "upgrade/dead_workers.py:readiness": {"dead": []},
            "upgrade/upgrade.py:next_turn": {"closed": "", "progress": ""},
            "upgrade/upgrade.py:hop": {"announcement": "", "refusal": ""},
            "upgrade/upgrade.py:hop_end": {"all": True, "version": ""},
            "upgrade/upgrade.py:api_seen": {"text": ""},
        }
    )
    groups, roles = {"control_plane": ["cp1"], "workers": ["w1", *workers]}, (*REHEARSED, "migrate_cluster")
    stage = Rehearsal(tmp_path, groups, ["w1"], answers, roles=roles, decisions=(), builtins=STAND_IN)
    run = stage.run([role("migrate_cluster")], kubeops_version="1.35.6", cluster_verify_timeout=1)
    assert run.returncode == 0, run.stdout
    steps = [(call.host, call.asked.get("step") or call.module, call.asked.get("state")) for call in stage.calls]
    change = [(name, None) for name in (DRAIN, "mark", "configure_cgroup_version", "node_hardening")]
    test = [(name, None) for name in ("require_cgroup_version", "migration/steps.py:in_cluster")]
    test += [("migration/steps.py:test_node", None), ("mark", None), ("node_drain", "schedulable")]
    names = {name for name, __ in (*change, *test)} | {"reboot", "kubelet_upgrade", "upgrade_plan", "record"}
    assert [
        step for step in steps if step[1] in names and (step[0] != "cp1" or step[1] in ("upgrade_plan", "record"))
    ] == [
        *(("w2", *step) for step in (*change, ("reboot", None), *test)),
        *(("cp1", name, None) for name in ("upgrade_plan", "record", "record")),
        *(("w3", *step) for step in (*change, ("reboot", None), ("kubelet_upgrade", "running"), *test)),
    ]
    assert [name for host, name, __ in steps if host == "w1"] == ["ping"]
    assert "minor version" not in run.stdout


@FULL_ONLY
@pytest.mark.parametrize(
    ("operation", "cilium"),
    [("patch_nodes", "v1.19.3"), ("upgrade_cluster", "v1.19.3"), ("upgrade_cluster", "v1.19.8")],
)
def test_no_node_is_drained_for_a_kernel_on_which_cilium_exits(tmp_path: Path, operation: str, cilium: str) -> None:
    facts = {"ansible_facts": {"kubeops_upgrade": {**FACTS["ansible_facts"]["kubeops_upgrade"], "runtime": {}}}}
    hop = PATCH_HOP if operation == "patch_nodes" else HOP
    answers = planned(upgrade_plan=of_workers([["w1"]], hop), upgrade_node_facts=facts)
    seen = answers["upgrade_cluster_facts"]
    seen["cluster"] = {**seen.get("cluster", {}), "pod_networks": [{"name": "Cilium", "version": cilium}]}
    answers["patch_facts"] = {"packages": [], "reboot": ["kernel"], "kernels": {"running": "7.1.8", "next": "7.2.0"}}
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": ["w1"]}, answers=answers, builtins=STAND_IN)
    (tmp_path / "manifest.json").write_text("{}")
    source = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path)}
    run = stage.run([role(operation)], kubeops_version="1.36.3", upgrade_cluster_reboot=True, **source)
    refused = cilium == "v1.19.3"
    assert (run.returncode != 0, "Cilium 1.19.3 exits" in run.stdout) == (refused, refused), run.stdout
    assert ("node_drain" in {call.module for call in stage.calls}) != refused
