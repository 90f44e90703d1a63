# SPDX-License-Identifier: GPL-3.0-or-later
"""create_cluster starts a stopped kubelet: from the unit's state to the step in the plan."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health import node_facts
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files import plan
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.model import ServiceRequest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.systemd import hold
from ansible_collections.kubeops.cluster.plugins.module_utils._host.systemd.unit import UnitState
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.comparison import NODE_STEPS
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import rules_installation
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

from tests.role_variables import host


@pytest.mark.parametrize(
    ("active", "held", "state", "step", "started"),
    [
        ("inactive", False, "complete", "all", True),
        ("failed", False, "complete", "all", True),
        ("active", False, "complete", "all", False),
        ("activating", False, "complete", "all", False),
        ("inactive", True, "complete", "all", False),
        ("inactive", False, "partial", "all", False),
        ("inactive", False, "absent", "all", False),
        ("inactive", False, "complete", "download", False),
    ],
)
def test_when_it_is_started(
    monkeypatch: pytest.MonkeyPatch, active: str, held: bool, state: str, step: str, started: bool
) -> None:
    unit = UnitState("kubelet", loaded=True, active_state=active)
    monkeypatch.setattr(hold, "is_held", lambda _name: held)
    monkeypatch.setattr(node_facts, "read_units", lambda *_: {"kubelet": unit})
    unused: Any = None
    facts = {"services": node_facts._services(unused), "kubernetes": {"state": state}}
    monkeypatch.setattr(observed, "node", lambda _facts: facts)
    options = NODE_STEPS["stopped_kubelet"].options(host("kubernetes_packages", kubernetes_packages_step=step))
    services = [ServiceRequest(**one) for one in options["services"]] if options else []
    steps = [one.action for service in services for one in plan.plan_service(service, unit, [], {})]
    assert steps == (["start"] if started else [])
    seen = Observed(Inventory({"workers": ["w1"]}, {}), unused, {"w1": facts})
    assert [one.fix for one in rules_installation.held(seen, Thresholds())] == (["run start_cluster"] if held else [])
