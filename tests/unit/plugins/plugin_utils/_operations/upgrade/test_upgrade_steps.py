# SPDX-License-Identifier: GPL-3.0-or-later
"""The module options of an upgrade. Options may be strings, as with -e name=value."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible.errors import AnsibleActionFail
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.modules import bundle_install
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import upgrade_steps as steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tools import paths
from tools.roles import Role

PLAN = {
    "road": {"hops": [{"to": "1.36.3"}]},
    "order": {"control_planes": ["cp1", "cp2"], "drains": [["cp1"], ["w1"]]},
    "verdicts": [],
}


def host(role: str = "upgrade_cluster", **given: Any) -> Host:
    """The first control plane, with the role's defaults as they are written."""
    hosts = ["cp1", "cp2", "w1"]
    known = {
        "inventory_hostname": "cp1",
        "groups": {"control_plane": ["cp1", "cp2"]},
        "hostvars": {name: {} for name in hosts},
        "ansible_play_hosts": hosts,
        "plan_upgrade_result": PLAN,
        "upgrade_cluster_group": "control_plane",
        "__upgrade_cluster_batch": ["cp1"],
        "__upgrade_cluster_release": "/releases/v1.36.3",
    }
    return Host({**Role(role, paths.ROOT / "roles" / role).defaults, **known, **given})


@pytest.mark.parametrize(
    ("skipped", "asked", "tried"), [("", True, True), ("gate.nodes", False, True), ("gate.drain", True, False)]
)
def test_a_gate_that_is_switched_off_does_not_ask_again(skipped: str, asked: bool, tried: bool) -> None:
    here = host(plan_upgrade_result={**PLAN, "verdicts": [{"rule": skipped, "status": "skipped"}]})
    assert (steps.readiness(here) is not None, steps.drainable(here) is not None) == (asked, tried)


def test_nodes_that_are_not_drained() -> None:
    here = host(upgrade_cluster_drain="false")
    assert (steps.drainable(here), steps.drain(here)) == (None, None)
    idle = {**PLAN, "order": {**PLAN["order"], "drains": []}}
    assert steps.drainable(host(plan_upgrade_result=idle)) is None


def test_all_of_a_bundle_comes_with_an_upgrade() -> None:
    """What stays old is a change that the next create_cluster reports."""
    here = host(upgrade_cluster_container_runtime="crio")
    programs, others = steps.prefetched(here), steps.tools(here)
    module = yaml.safe_load(bundle_install.DOCUMENTATION)
    assert {*programs["kinds"], *others["kinds"]} == set(module["options"]["kinds"]["default"])
    assert (programs["socket"], programs["bin_dir"]) == ("/run/crio/crio.sock", "/releases/v1.36.3")
    assert {"tools", "cni_bin_dir"}.isdisjoint(others)
    told = {"kubernetes_packages_tools": ["crictl", "ctr"], "kubernetes_packages_cni_bin_dir": "/usr/lib/cni"}
    assert [steps.tools(host(**told))[name] for name in ("tools", "cni_bin_dir")] == list(told.values())


def test_whom_a_snapshot_is_taken_from() -> None:
    """The member's own host; the first one where it is not part of the run."""
    own = {"groups": {"control_plane": ["cp1", "cp2"], "etcd": ["etcd1", "etcd2"]}}
    for given, member, found in (
        ({}, "cp2", "cp2"),
        ({}, "cp3", "cp1"),
        (own, "etcd2", "etcd2"),
        (own, "etcd3", "etcd1"),
    ):
        choice = {"member": {"name": member}}
        assert steps.snapshot_host(host(**given, __upgrade_cluster_choice=choice)) == {"host": found}


def test_how_etcd_is_asked_for_a_snapshot() -> None:
    """By the client on its own host, with the API server's, or as kubeadm left it. No file is the controller's."""
    theirs = {"endpoints": ["https://192.0.2.7:2379"], "ca_file": "/ca.crt"}
    there = {**theirs, "on_nodes": True}
    own = {"groups": {"etcd": ["etcd1"]}, "kubeops_external_etcd": theirs}
    names = ("endpoints", "ca_file")
    for given, client in (
        ({}, [None, None]),
        ({"kubeops_external_etcd": theirs}, [theirs["endpoints"], "/etc/kubernetes/kubeops/external-etcd/ca.crt"]),
        ({"kubeops_external_etcd": there}, list(theirs.values())),
        (own, [None, "/etc/etcd/pki/ca.crt"]),
    ):
        asked = steps.snapshot_choice(host(**given))
        assert [asked.get(name) for name in names] == client


def test_a_snapshot_is_tested_with_the_programs_that_run() -> None:
    found = steps.snapshot(host(__upgrade_cluster_choice={"member": {"name": "cp1"}}))
    assert (found["member"], "bin_dir" in found) == ("cp1", False)


def test_what_the_plan_gets(tmp_path: Path) -> None:
    (tmp_path / "manifest.json").write_text('{"files": []}')
    (tmp_path / "broken.yml").write_text("a: b: c")
    bundle = {"plan_upgrade_package_source": "bundle", "plan_upgrade_bundle": str(tmp_path)}
    seen = {"__plan_upgrade_seen": {"msg": "no API server"}, "plan_upgrade_dest": "plan.json"}
    found = steps.plan(host("plan_upgrade", **bundle, **seen))
    assert (found["cluster"], found["cluster_error"], found["bundle"]) == ({}, "no API server", {"files": []})
    assert found["fail"] is False, "a plan that is written reports a refusal in the file"
    with pytest.raises(AnsibleActionFail, match=r"broken\.yml cannot be read. Seen: .*Fix: "):
        steps.plan(host("plan_upgrade", **bundle, **seen, plan_upgrade_release_data=f"{tmp_path}/broken.yml"))


def test_an_upgrade_has_to_know_where_programs_come_from() -> None:
    with pytest.raises(Refusal, match="kubeops_package_source=bundle"):
        steps.plan(host(plan_upgrade_package_source="preinstalled"))
