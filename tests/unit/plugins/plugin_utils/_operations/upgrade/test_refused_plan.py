# SPDX-License-Identifier: GPL-3.0-or-later
"""The failure after a refused plan can be understood without the plan."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import ERROR, Finding
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import refused_plan
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


@pytest.mark.parametrize(
    ("where", "seen"),
    [
        ({"hosts": ("w1",)}, "w1: has no room"),
        ({"variable": "kubeops_cni"}, "kubeops_cni: has no room"),
        ({"hosts": ("w1",), "variable": "size", "value": "17"}, "w1: size = 17: has no room"),
    ],
)
def test_it_names_hosts_variable_and_value(where, seen):
    found = Finding("migration.room", ERROR, "has no room", "choose another", **where).as_dict()
    verdicts = [{"rule": "migration", "status": ERROR, "findings": [found]}]
    with pytest.raises(Refusal) as refused:
        refused_plan.refuse(Host({"plan_upgrade_result": {"verdicts": verdicts}}))
    assert refused.value.seen == seen
