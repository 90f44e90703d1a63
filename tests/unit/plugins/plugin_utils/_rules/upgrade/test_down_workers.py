# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade goes on without workers that are down, as long as they can catch up."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade.assemble import Seen
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade.settle import down_workers
from ansible_collections.kubeops.cluster.plugins.module_utils._version.judge import judge_mapping
from ansible_collections.kubeops.cluster.plugins.module_utils._version.upgrade_path import UpgradeRequest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion
from ansible_collections.kubeops.cluster.plugins.modules import upgrade_cluster_facts
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import upgrade_steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan import sources
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.gates import Limits
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.upgrade.plan import Options, Pace, plan
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from .test_gates import TODAY, everything, planned, verdicts


@pytest.mark.parametrize(("states", "down"), [("uud", ["2"]), ("ud", []), ("uudd", []), ("Duud", ["3"]), ("", [])])
def test_an_outage_is_no_reason_to_leave_workers_out(states: str, down: list[str]) -> None:
    """u: up. d: down. D: a control plane node that is down."""
    nodes = [
        {"name": str(number), "roles": ["control-plane"] if state == "D" else [], "long_down": state != "u"}
        for number, state in enumerate(states)
    ]
    assert down_workers(nodes) == down


def test_a_worker_that_died_in_its_maintenance_is_not_ready_but_not_down(monkeypatch: pytest.MonkeyPatch) -> None:
    nodes = [{"name": name, "roles": [], "ready": name != "w2", "long_down": False} for name in ("w1", "w2", "w3")]
    monkeypatch.setattr(upgrade_cluster_facts.cluster, "health", lambda: {"nodes": nodes})
    module: Any = SimpleNamespace(params={"only_down": True})
    assert upgrade_cluster_facts.observe(module) == {"changed": False, "down": [], "not_ready": ["w2"]}


@pytest.mark.parametrize(("kubelet", "refused"), [("v1.33.4", {}), ("v1.32.9", {"gate.down": "error"})])
def test_its_kubelet_must_support_the_target(kubelet: str, refused: dict[str, str]) -> None:
    options = Options(UpgradeRequest(KubeVersion.parse("1.36.3")), Limits(), {}, Pace())
    made = plan(Seen(*everything(), down={"w2": kubelet}), {}, options, TODAY)
    assert verdicts(made) == {"gate.nodes": "warning", **refused}
    assert made.as_dict()["table"].count("goes on without it") == 1


@pytest.mark.parametrize(("kubelet", "failing"), [("v1.33.4", []), ("v1.32.9", ["skew.kubelet"])])
def test_the_module_version_skew_sees_the_next_api_servers(kubelet: str, failing: list[str]) -> None:
    cluster, nodes = everything()
    host = Host({"plan_upgrade_result": planned(cluster, nodes).as_dict()})
    cluster["nodes"].append({"name": "w2", "version": kubelet})
    options = upgrade_steps.skew(host, seen={"cluster": cluster}) or {}
    assert [entry.rule for entry in judge_mapping(options["observed"], {}, TODAY).failing("error")] == failing


def test_the_submitted_plan_has_the_same_estimate() -> None:
    upgrade = planned(*everything()).as_dict()
    change = {"stage": "patch_nodes", "change": "reboot", "reason": "", "seconds": 120}
    changes = [{**change, "host": f"w{number}"} for number in range(7)]
    patch = {"changes": changes, "road": {"hops": []}, "disruption": {"seconds": 240}}
    for made in (upgrade, patch):
        assert sum(change.seconds for change in sources.of_upgrade(made)) == made["disruption"]["seconds"]
