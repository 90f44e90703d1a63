# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of an upgrade, and what still runs after a failure."""

from __future__ import annotations

import json
from collections.abc import Sequence
from itertools import groupby
from operator import itemgetter
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade.upgrade import MOMENTS

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import STAND_IN, Call, Rehearsal, role, rolling

GROUPS = {"control_plane": ["cp1", "cp2"], "workers": ["w1"], "load_balancers": ["lb1", "lb2"]}
HOP = {
    "kind": "minor",
    "from": "1.35.6",
    "to": "1.36.3",
    "control_planes": ["cp1", "cp2"],
    "kubelets": ["cp1", "cp2", "w1"],
}
ROLE = "kubeops.cluster.upgrade_cluster"
ORDER = {
    "control_planes": ["cp1"],
    "kubelets": ["cp1"],
    "groups": [{"name": "gpu", "batches": [["w1"]]}],
    "batches": [["w1"]],
    "drains": [["cp1"], ["w1"]],
    "left_out": [],
    "most": 0,
    "canary": 0,
}
PLAN = {"allowed": True, "run": "ctl 7 99", "road": {"hops": [HOP], "target": "1.36.3"}, "order": ORDER, "verdicts": []}
PLAN["disruption"] = {"seconds": 600}
# With this plan, no control plane is asked whether the nodes are Ready.
UNWATCHED = {**PLAN, "verdicts": [{"rule": "gate.nodes", "status": "skipped"}]}
# What patch_nodes passes.
NO_STAGES = {"__rolling_update_stages": [], "__rolling_update_static_pods": []}
# Which option says what a call is for, where it is not the state.
DETAIL = {"hook": "moment", "container_runtime": "step"}
# The facts that are known when the first control plane is upgraded.
KNOWN: dict[str, Any] = {
    "plan_upgrade_result": UNWATCHED,
    "kubeops_package_source": "bundle",
    "__upgrade_cluster_programs": [],
    "__rolling_update_run": {
        "absent": [],
        "down": [],
        "unjoined_hosts": [],
        "load_balancers": ["lb1", "lb2"],
        "probe_host": "cp1",
    },
}


def server_states(stage: Rehearsal) -> list[tuple[Any, ...]]:
    """What load balancers were asked for. They are called in parallel, so only the order on each one counts."""
    calls = [call for call in stage.calls if call.module == "load_balancer_server" and "name" in call.asked]
    return sorted(((call.host, call.asked["name"], call.asked["state"]) for call in calls), key=itemgetter(0))


@FULL_ONLY
def test_a_load_balancer_that_dies_is_named_and_the_others_get_the_api_server_back(tmp_path: Path) -> None:
    stage = Rehearsal(tmp_path, GROUPS, ["lb2"], {"kubeadm_upgrade": {"plan": ["upgrade"]}})
    settings, turns = rolling("turns")
    turns["vars"].update(__rolling_update_batches=[["cp1"], ["cp2"]], upgrade_cluster_group="control_plane")
    turns["vars"].update(__rolling_update_work="upgrade_api_server")
    order = {**ORDER, "control_planes": ["cp1", "cp2"]}
    known = {**KNOWN, "plan_upgrade_result": {**KNOWN["plan_upgrade_result"], "order": order}}
    begun = {"set_fact": {"__rolling_update_next": {"closed": ""}}}
    end = {"debug": {"msg": "the account"}, "run_once": True}
    run = stage.run([settings, begun, {"any_errors_fatal": True, "block": [turns], "always": [end]}], **known)
    assert run.returncode != 0
    said = " ".join(run.stdout.split())
    assert "the load balancer lb2 could not be updated for the maintenance of cp1" in said, said
    assert "the account" in said.partition("no route to lb2")[2], said
    assert server_states(stage) == [(name, "cp1", state) for name in ("lb1", "lb2") for state in ("drain", "ready")]
    assert [call.host for call in stage.calls if call.module == "kubeadm_upgrade"] == ["cp1"], "only the dry run"


@FULL_ONLY
def test_a_worker_that_may_fail_blocks_no_other_node(tmp_path: Path) -> None:
    """It lacks what the other has; what it was told stays among its variables."""
    program = tmp_path / "w2/v1.36.3/kubeadm"
    for path in (program, program.with_name("kubelet"), program.with_name("kubectl"), tmp_path / "w2/bin/kubeadm"):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch()
    places = {"__upgrade_cluster_releases": f"{tmp_path}/{{{{ inventory_hostname }}}}"}
    places["upgrade_cluster_bin_dir"] = f"{places['__upgrade_cluster_releases']}/bin"
    batches = [["w1"], ["w2"]]
    order = {**ORDER, "control_planes": [], "kubelets": [], "batches": batches, "drains": []}
    order["groups"] = [{"name": "workers", "batches": batches}]
    plan = {**UNWATCHED, "order": order, "road": {"hops": [{**HOP, "control_planes": []}], "target": "1.36.3"}}
    known = {**KNOWN, "plan_upgrade_result": plan, "upgrade_cluster_max_fail": 1, **places}
    known.pop("__upgrade_cluster_programs")
    stage = Rehearsal(tmp_path, {"workers": ["w1", "w2"], "control_plane": []})
    step = {"any_errors_fatal": True, "block": rolling("step")}
    run = stage.run([step], **known, __rolling_update_index=0)
    assert "w1/v1.36.3/kubeadm not found" in " ".join(run.stdout.split()), run.stdout
    restarts = [call for call in stage.calls if call.module == "kubelet_upgrade" and "kubeadm" not in call.asked]
    assert [call.host for call in restarts] == ["w2"], run.stdout


@FULL_ONLY
def test_hooks_run_once_around_each_group_of_workers(tmp_path: Path) -> None:
    """However many batches it has. A failed hook stops the run, even if workers may fail."""
    groups = [{"name": "gpu", "batches": [["w1"], ["w2"]]}, {"name": "workers", "batches": [["w3"]]}]
    order = {
        **ORDER,
        "control_planes": [],
        "kubelets": [],
        "groups": groups,
        "batches": [["w1"], ["w2"], ["w3"]],
        "drains": [],
    }
    moments = ("before_group", "after_group", "before_node")
    for moment in moments:
        hook = {"kubeops.cluster.stand_in": {"role": "hook", "moment": f"{moment} {{{{ upgrade_cluster_group }}}}"}}
        failure = {"fail": {}, "when": "upgrade_cluster_group == 'workers' and inventory_hostname == 'w1'"}
        (tmp_path / f"{moment}.yml").write_text(json.dumps([hook, failure]))
    stage = Rehearsal(tmp_path, {"control_plane": [], "workers": ["w1", "w2", "w3"]})
    run = stage.run(
        [{"any_errors_fatal": True, "block": rolling("step")}],
        **NO_STAGES,
        **{**KNOWN, "plan_upgrade_result": {**UNWATCHED, "order": order, "road": {"hops": [PATCH_HOP]}}},
        upgrade_cluster_hooks={moment: f"{tmp_path}/{moment}.yml" for moment in moments},
        upgrade_cluster_max_fail=3,
        __rolling_update_index=0,
        __rolling_update_version="1.36.3",
    )
    assert run.returncode != 0
    hooks = [call.asked["moment"] for call in stage.calls if call.module == "hook" and call.host == "w2"]
    gpu = ["before_group gpu", "before_node gpu", "after_group gpu"]
    assert hooks == ["before_group control_plane", "after_group control_plane", *gpu, "before_group workers"]
    assert [call.host for call in stage.calls if call.module == "kubelet_upgrade"] == ["w1", "w2"], run.stdout


@FULL_ONLY
def test_a_node_that_has_the_kubeadm_of_the_hop_already_needs_no_package_of_it(tmp_path: Path) -> None:
    """dnf would download nothing, and there would be nothing to unpack. Nor is there a dnf here that could."""
    installed, releases = tmp_path / "bin/kubeadm", tmp_path / "releases"
    installed.parent.mkdir()
    installed.write_text("#!/bin/sh\n# 1.36.3\n")
    facts = {"kubeops_upgrade": {"binaries": {"kubeadm": "1.36.3"}}, "cacheable": True}
    places = {"__upgrade_cluster_releases": str(releases), "upgrade_cluster_bin_dir": str(installed.parent)}
    stage = Rehearsal(tmp_path, {"control_plane": [], "workers": ["w1"]})
    known = {**KNOWN, "kubeops_package_source": "repository"}
    run = stage.run([{"set_fact": facts}, role("upgrade_cluster", "download")], **known, **places)
    assert run.returncode == 0, run.stdout
    assert (releases / "v1.36.3/kubeadm").read_text() == installed.read_text()


def planned(**answers: dict[str, Any]) -> dict[str, dict[str, Any]]:
    """Answers up to the plan, where a run that was killed has worked on the cluster."""
    return {
        "upgrade_node_facts": {"ansible_facts": {"kubeops_upgrade": {"name": "cp1"}}},
        "upgrade_cluster_facts": {"cluster": {"nodes": [], "api_servers": {}, "run": {"holder": "ctl 5 11"}}},
        "upgrade_plan": PLAN,
        **answers,
    }


def test_a_run_that_another_was_faster_than_touches_nothing(tmp_path: Path) -> None:
    stage = Rehearsal(tmp_path, GROUPS, answers=planned(cluster_lock={"failed": True}))
    assert stage.run([{"include_role": {"name": ROLE}}], kubeops_version="1.36.3").returncode != 0
    assert [call.module for call in stage.calls] == ["cluster_lock"]


@pytest.mark.parametrize("fails", ["node_drain", pytest.param("nodes_ready", marks=FULL_ONLY)])
def test_a_run_that_fails_leaves_the_cluster_to_others(tmp_path: Path, fails: str) -> None:
    """Before its first upgrade step, and during it."""
    stage = Rehearsal(tmp_path, GROUPS, answers=planned(**{fails: {"failed": True}}))
    assert stage.run([{"include_role": {"name": ROLE}}], kubeops_version="1.36.3").returncode != 0
    assert stage.calls[-1] == ("cluster_lock", "controller", {"state": "released"})


@FULL_ONLY
def test_a_cluster_at_the_version_is_cleaned_up_and_verified(tmp_path: Path) -> None:
    """A run that was killed during verification leaves one, with an empty upgrade path."""
    nothing = {**PLAN, "road": {"hops": [], "target": "1.36.3"}, "order": {}}
    stage = Rehearsal(
        tmp_path, GROUPS, answers=planned(upgrade_plan=nothing, load_balancer_server={"drained": ["cp2"]})
    )
    run = stage.run([{"include_role": {"name": ROLE}}], kubeops_version="1.36.3")
    assert run.returncode == 0, run.stdout
    after = stage.calls[[call.module for call in stage.calls].index("submit_plan") + 1 :]
    assert server_states(stage) == [("lb1", "cp2", "ready"), ("lb2", "cp2", "ready")]
    steps = [(call.module, call.asked.get("state")) for call in after if call.module != "load_balancer_server"]
    stopped, verified = ("api_probe", "stopped"), ("cluster_verify", None)
    cleaned = [("static_pods", "verified"), ("node_drain", "schedulable"), stopped, stopped]
    assert steps == [*[("static_pods", "observed")] * 2, *cleaned, *[verified] * 3, ("cluster_lock", "released")]


# Who does what, in order: a module, role or hook, and its state, step or moment.
COURSE = """
cp1: upgrade_cluster_facts
cp1 w1: preflight, upgrade_node_facts
cp1: upgrade_cluster_facts, upgrade_plan
localhost: version_skew
cp1: submit_plan, node_drain schedulable, api_probe stopped,
  api_probe started, nodes_ready, node_drain drainable
cp1 w1: hook before_hop of a hop, bundle_install, kubelet_upgrade pulled, container_runtime download
cp1: nodes_ready
cp1 w1: etcd_backup, hook before_group control_plane
cp1: api_probe asked, nodes_ready, bundle_install, kubeadm_upgrade, hook before_node control_plane,
  static_pods prepared, static_pods withdrawn, kubeadm_upgrade, static_pods verified,
  hook after_node control_plane, api_probe asked, nodes_ready,
  hook before_node control_plane,
  static_pods prepared, static_pods withdrawn, node_drain, static_pods prepared,
  container_runtime install, bundle_install, kubeadm_upgrade, bundle_install,
  newest_packages, node_hardening, hook drained_node control_plane, kubelet_upgrade running, static_pods verified,
  node_drain schedulable, hook after_node control_plane, api_probe asked
cp1 w1: hook after_group control_plane, hook before_group gpu
cp1: nodes_ready
w1: hook before_node gpu, node_drain, container_runtime install, bundle_install, kubeadm_upgrade, bundle_install,
  newest_packages, node_hardening, hook drained_node gpu,
  kubelet_upgrade running, node_drain schedulable, hook after_node gpu
cp1: api_probe asked
cp1 w1: hook after_group gpu
cp1: coredns_spread
cp1 w1: cluster_verify, hook after_hop of a hop
cp1: api_probe asked, api_probe stopped
"""


def course(calls: Sequence[Call]) -> str:
    """What several hosts do at the same time is there once."""
    calls = [call for call in calls if call.module != "cluster_lock"]
    steps = [(f"{call.module} {call.asked.get(DETAIL.get(call.module, 'state'), '')}", call.host) for call in calls]
    beside = [(" ".join(sorted(host for __, host in each)), step) for step, each in groupby(steps, key=itemgetter(0))]
    turns = [(hosts, [step.strip() for __, step in each]) for hosts, each in groupby(beside, key=itemgetter(0))]
    return " ".join(f"{hosts}: {', '.join(steps)}" for hosts, steps in turns)


@FULL_ONLY
def test_the_order_of_an_upgrade_step(tmp_path: Path) -> None:
    """With all that may be done on the way, but a reboot. Options are texts, as -e name=value gives them."""
    for host in ("cp1", "w1"):
        for program in ("bin/kubeadm", *(f"releases/v1.36.3/{name}" for name in ("kubeadm", "kubelet", "kubectl"))):
            (tmp_path / host / program).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / host / program).touch()
    for moment in MOMENTS:
        hook = {"role": "hook", "moment": f"{moment} {{{{ upgrade_cluster_group | default('of a hop') }}}}"}
        (tmp_path / f"{moment}.yml").write_text(json.dumps([{"kubeops.cluster.stand_in": hook}]))
    (tmp_path / "manifest.json").write_text("{}")
    facts = {"kubeops_upgrade": {"name": "cp1", "binaries": {"kubeadm": "1.35.6"}}, "pkg_mgr": "none"}
    answers = planned(upgrade_node_facts={"ansible_facts": facts}, kubeadm_upgrade={"plan": ["upgrade"]})
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": ["w1"]}, answers=answers)
    run = stage.run(
        [{"include_role": {"name": ROLE}}],
        kubeops_version="1.36.3",
        kubeops_package_source="bundle",
        kubeops_bundle=str(tmp_path),
        upgrade_cluster_bin_dir=f"{tmp_path}/{{{{ inventory_hostname }}}}/bin",
        upgrade_cluster_hooks={moment: f"{tmp_path}/{moment}.yml" for moment in MOMENTS},
        upgrade_cluster_os_packages="true",
        upgrade_cluster_reboot="false",
        upgrade_cluster_runtime="true",
        upgrade_cluster_soak="0",
        __upgrade_cluster_releases=f"{tmp_path}/{{{{ inventory_hostname }}}}/releases",
    )
    assert run.returncode == 0, run.stdout
    assert course(stage.calls).split() == COURSE.split()


@FULL_ONLY
def test_windows_workers_have_their_turn_with_a_role_of_their_own(tmp_path: Path) -> None:
    """Nothing that is made for Linux runs there."""
    order = {**ORDER, "control_planes": [], "kubelets": [], "batches": [["win1"]], "drains": [["win1"]]}
    order["groups"] = [{"name": "windows_workers", "batches": [["win1"]]}]
    hop = {**HOP, "control_planes": [], "kubelets": ["win1"]}
    plan = {**PLAN, "order": order, "road": {"hops": [hop], "target": "1.36.3"}}
    facts = {"kubeops_upgrade": {"name": "cp1", "binaries": {"kubeadm": "1.36.3"}}}
    answers = planned(upgrade_node_facts={"ansible_facts": facts}, upgrade_plan=plan)
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "windows_workers": ["win1"]}, answers=answers)
    (tmp_path / "manifest.json").write_text("{}")
    given = {"kubeops_package_source": "bundle", "kubeops_bundle": str(tmp_path), "upgrade_cluster_runtime": True}
    places = {"__upgrade_cluster_releases": str(tmp_path), "upgrade_cluster_bin_dir": str(tmp_path)}
    (tmp_path / "kubeadm").touch()
    run = stage.run([{"include_role": {"name": ROLE}}], kubeops_version="1.36.3", **given, **places)
    assert run.returncode == 0, run.stdout
    own = [
        (call.module, call.asked.get("step", call.asked.get("state"))) for call in stage.calls if call.host == "win1"
    ]
    assert own == [
        ("preflight", None),
        ("upgrade_node_facts", None),
        ("windows_worker", "download"),
        ("node_drain", None),
        ("windows_worker", "install"),
        ("nodes_ready", None),
        ("node_drain", "schedulable"),
        ("cluster_verify", None),
        ("windows_worker", None),
    ]


# The same turns, without all that brings another Kubernetes.
PATCHED = """
cp1: upgrade_cluster_facts
cp1 w1: preflight, upgrade_node_facts
cp1: upgrade_cluster_facts
cp1 w1: patch_facts
cp1: upgrade_plan, submit_plan, node_drain schedulable, api_probe stopped, api_probe started,
  nodes_ready, node_drain drainable
w1: container_runtime download
cp1: nodes_ready, api_probe asked, nodes_ready,
  static_pods prepared, static_pods withdrawn, node_drain, static_pods prepared,
  newest_packages, node_hardening, patch_facts, kubelet_upgrade running,
  static_pods verified, node_drain schedulable, api_probe asked, nodes_ready
w1: node_drain, container_runtime install, node_hardening, patch_facts, kubelet_upgrade running, node_drain schedulable
cp1: api_probe asked, coredns_spread
cp1 w1: cluster_verify
cp1: api_probe asked, api_probe stopped
"""
PATCH_HOP = {"kind": "patch_nodes", "from": "", "to": "", "control_planes": [], "kubelets": ["cp1", "w1"]}


def patching(directory: Path, **answers: dict[str, Any]) -> Rehearsal:
    """A cluster whose nodes lack packages."""
    facts = {"kubeops_upgrade": {"name": "cp1", "binaries": {"kubelet": "v1.35.6"}, "runtime": {"version": "2.1.4"}}}
    pending = {"packages": [{"target": "curl"}], "reboot": []}
    plan = {**PLAN, "road": {"hops": [PATCH_HOP], "target": ""}}
    given = {"upgrade_node_facts": {"ansible_facts": facts}, "patch_facts": pending, "upgrade_plan": plan, **answers}
    return Rehearsal(directory, {"control_plane": ["cp1"], "workers": ["w1"]}, answers=planned(**given))


@FULL_ONLY
def test_the_course_of_patches(tmp_path: Path) -> None:
    """The control plane lacks packages, and the worker another runtime. The options of upgrades add nothing."""
    stage = patching(tmp_path)
    due = "{{ [{'cp1': 'packages', 'w1': 'runtime'}[inventory_hostname], 'reboots'] }}"
    run = stage.run(
        [{"include_role": {"name": "kubeops.cluster.patch_nodes"}}],
        kubeops_container_runtime_version="2.2.5",
        patch_nodes_only=due,
        **{f"upgrade_cluster_{name}": True for name in ("reboot", "os_packages", "runtime")},
    )
    assert run.returncode == 0, run.stdout
    assert course(stage.calls).split() == PATCHED.split()
    (kubelet,) = {call.asked["version"] for call in stage.calls if call.asked.get("state") == "running"}
    assert kubelet == "1.35.6"


@FULL_ONLY
def test_an_option_of_upgrades_holds_patches_back(tmp_path: Path) -> None:
    stage = patching(tmp_path)
    tasks = [{"include_role": {"name": "kubeops.cluster.patch_nodes"}}]
    run = stage.run(tasks, upgrade_cluster_reboot_if_required=False)
    assert run.returncode == 0, run.stdout
    after_the_drain = course(stage.calls).partition("newest_packages")[2]
    assert after_the_drain and "patch_facts" not in after_the_drain


@FULL_ONLY
@pytest.mark.parametrize(("fails", "code"), [(False, 0), (True, 2)])
def test_the_end_of_the_maintenance_window(tmp_path: Path, fails: bool, code: int) -> None:
    """The first node's hook moves the window. That node is finished, and no other node is started."""
    moment = {"set_fact": {"upgrade_cluster_not_before": "{{ '%H:%M' | strftime(now().timestamp() + 7200) }}"}}
    end = {"set_fact": {"upgrade_cluster_not_after": "{{ '%H:%M' | strftime(now().timestamp() + 10800) }}"}}
    (tmp_path / "after_node.yml").write_text(json.dumps([{**moment, "delegate_facts": False}, end]))
    ended = [{"kubeops.cluster.stand_in": {"role": "hook", "moment": name}} for name in ("after_group", "after_hop")]
    for name, hook in zip(("after_group", "after_hop"), ended):
        (tmp_path / f"{name}.yml").write_text(json.dumps([hook]))
    stage = patching(tmp_path)
    run = stage.run(
        [{"include_role": {"name": "kubeops.cluster.patch_nodes"}}, {"debug": {"msg": "the play went on"}}],
        upgrade_cluster_fail_after_window=fails,
        upgrade_cluster_hooks={name: f"{tmp_path}/{name}.yml" for name in ("after_node", "after_group", "after_hop")},
    )
    assert run.returncode == code, run.stdout
    said = " ".join(run.stdout.split())
    assert "Left for the next run: w1" in said and "The API during this run" in said, run.stdout
    assert "the play went on" not in said
    assert [call.host for call in stage.calls if call.module == "kubelet_upgrade"] == ["cp1"]
    hooks = [call.asked["moment"] for call in stage.calls if call.module == "hook" and call.host == "w1"]
    assert hooks == ["after_group", "after_group", "after_hop"]
    assert stage.calls[-1] == ("cluster_lock", "controller", {"state": "released"})


@FULL_ONLY
def test_a_worker_that_is_a_load_balancer_hands_over_the_virtual_address_before_it_reboots(tmp_path: Path) -> None:
    stage = Rehearsal(tmp_path, {"control_plane": [], "workers": ["lb1", "w1"]}, builtins=STAND_IN)
    known = {**KNOWN, "plan_upgrade_result": {"road": {"hops": [PATCH_HOP]}}, "__rolling_update_version": "1.36.3"}
    known.update(upgrade_cluster_group="workers", upgrade_cluster_reboot=True, upgrade_cluster_drain=False)
    known["__rolling_update_batch"] = ["lb1", "w1"]
    run = stage.run(rolling("node"), **known, **NO_STAGES)
    assert run.returncode == 0, run.stdout
    calls = [(call.module, call.host) for call in stage.calls if call.module in ("virtual_address", "reboot")]
    assert calls[0] == ("virtual_address", "lb1")
    assert sorted(calls[1:]) == [("reboot", "lb1"), ("reboot", "w1")]


@FULL_ONLY
def test_no_binary_of_an_upgrade_step_stays_behind(tmp_path: Path) -> None:
    """Not even on workers that have waited for another; a control plane keeps kubeadm, which gate.drift asks."""
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1"], "workers": ["w1"]})
    programs = [f"{version}/{name}" for version in ("v1.35.6", "v1.36.3") for name in ("kubeadm", "kubectl", "kubelet")]
    for program in [f"{host}/{program}" for host in ("cp1", "w1") for program in programs]:
        (tmp_path / program).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / program).touch()
    places = {"__upgrade_cluster_releases": f"{tmp_path}/{{{{ inventory_hostname }}}}"}
    clear = {"include_role": {"name": ROLE, "tasks_from": "remove_downloads"}}
    assert stage.run([clear], **KNOWN, **places).returncode == 0
    assert not (tmp_path / "w1").exists()
    assert [path.name for path in (tmp_path / "cp1/v1.36.3").iterdir()] == ["kubeadm"]
