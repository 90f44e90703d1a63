# SPDX-License-Identifier: GPL-3.0-or-later
"""The status of Cilium's agent, and the changes to its settings."""

from __future__ import annotations

import json

from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis.cilium import agent, objects

from tests.diagnosis_cases import FIXTURES

STATUS = json.loads((FIXTURES / "cilium" / "healthz.json").read_text())


def test_a_healthy_agent() -> None:
    assert agent.summary(STATUS, set) == {"problem": "", "full_pools": []}


def test_only_addresses_of_pods_that_no_process_has_are_leaked() -> None:
    owners = {"10.244.0.1": "router", "10.244.0.2": "health", "10.244.0.3": "health/check", "10.244.0.4": "shop/web"}
    ipam = {"status": "IPv4: 6/6 allocated from 10.244.0.0/29, IPv6: 2/254 allocated from fd00::/120"}
    status = {**STATUS, "ipam": {**ipam, "allocations": {**owners, "fd00::4": "shop/gone"}}}
    found = agent.summary(status, lambda: {"10.244.0.4"})
    assert found["full_pools"] == [{"cidr": "10.244.0.0/29", "size": 6, "leaked": 1}]


def test_changes_reach_back_to_the_last_revision_with_other_settings() -> None:
    first, second = {"mtu": "1400", "debug": "false"}, {"mtu": "1450", "debug": "false"}
    third = {**second, "routing-mode": "tunel"}
    installed = [("revision 4", third), ("revision 3", third), ("revision 2", second), ("revision 1", first)]
    found = objects.changes({**third, "debug": "true"}, installed)
    assert [(setting["key"], setting["before"], setting["origin"]) for setting in found] == [
        ("debug", "false", "an edit after revision 4"),
        ("routing-mode", None, "revision 3"),
    ]


def test_only_an_agent_that_started_after_the_change_has_accepted_it() -> None:
    config_map = {"metadata": {"managedFields": [{"time": "2027-01-09T10:00:00Z"}, {"time": "2027-01-09T12:00:00Z"}]}}

    def accepted(hour: int, ready: bool) -> bool:
        status = {"startTime": f"2027-01-09T{hour}:00:00Z", "conditions": [{"type": "Ready", "status": str(ready)}]}
        return objects.accepted(config_map, [{"metadata": {"labels": {"k8s-app": "cilium"}}, "status": status}])

    assert [accepted(13, ready=True), accepted(11, ready=True), accepted(13, ready=False)] == [True, False, False]
