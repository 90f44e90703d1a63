# SPDX-License-Identifier: GPL-3.0-or-later
"""Which host checks the cluster-wide parts, and when its result is used."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations import cluster_parts
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

COMPLETE = {"cp1": "complete", "cp2": "complete", "w1": "complete"}
RESULT = {"parts": {"kernel": {"changed": False}, "dns": {"changed": True}}, "differs": ["dns"]}
ASKED = [{"name": "dns"}]


def host(name: str, states: dict[str, str], answered: str = "cp2", **registered: Any) -> Host:
    hostvars: dict[str, dict[str, Any]] = {
        other: {"ansible_facts": {"kubeops_node": observed.stamped({"kubernetes": {"state": state}})}}
        for other, state in {**COMPLETE, **states}.items()
    }
    hostvars["cp2"].update(registered)
    return Host(
        {
            "inventory_hostname": name,
            "groups": {"control_plane": ["cp1", "cp2"], "workers": ["w1"]},
            "hostvars": hostvars,
            "ansible_play_hosts": list(states),
            "__preflight_live": {"control_plane": answered},
        }
    )


@pytest.mark.parametrize(
    ("states", "answered", "asked"),
    [
        pytest.param(COMPLETE, "cp2", ["cp2"], id="a whole cluster"),
        pytest.param({**COMPLETE, "w1": "absent"}, "cp2", [], id="a node has to join"),
        pytest.param(COMPLETE, "", [], id="no control plane has answered"),
        pytest.param({"w1": "complete"}, "cp2", [], id="it is not in the run"),
    ],
)
def test_who_is_asked(states: dict[str, str], answered: str, asked: list[str]) -> None:
    assert [name for name in states if cluster_parts.asked_with(host(name, states, answered))] == asked


def test_what_the_cluster_lacks_is_no_change_of_the_node_that_told_it() -> None:
    result = cluster_parts.set_apart(host("cp2", COMPLETE), RESULT, ASKED)
    assert (list(result["parts"]), result["differs"]) == (["kernel"], [])
    assert cluster_parts.answered(host("cp1", COMPLETE, compared=result), "compared") == {"dns": {"changed": True}}


def test_an_answer_about_a_host_that_was_lost_since_does_not_count() -> None:
    result = cluster_parts.set_apart(host("cp2", COMPLETE), RESULT, ASKED)
    fewer = {"cp1": "complete", "cp2": "complete"}
    assert cluster_parts.answered(host("cp1", fewer, compared=result), "compared") is None


def test_a_call_that_failed_has_no_answer() -> None:
    result = cluster_parts.set_apart(host("cp2", COMPLETE), {"failed": True}, ASKED)
    assert result == {"failed": True}
    assert cluster_parts.answered(host("cp1", COMPLETE, compared=result), "compared") is None
