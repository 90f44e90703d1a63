# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes that an earlier run has left cordoned without a pod network."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.upgrade import offline_nodes, upgrade

from .test_upgrade import CONTROL_PLANES, RUN, WORKERS, host, planned, refused


def tolerated(names: str, most: int, *, trial: bool = False, stops: int = 1) -> Any:
    here = host(upgrade_cluster_max_fail=most, plan_upgrade_result=planned(batches=[["w1"]]))
    offline = {f"node-{name}": ["no pod"] for name in names.split()}
    return offline_nodes.tolerate(
        here, run={**RUN, "stops": [""] * stops}, uncordoned={"offline": offline}, trial=trial
    )


@pytest.mark.parametrize(
    ("names", "stops", "left_out", "warned"),
    [("", 1, [], []), ("w1 w2", 1, ["w2"], ["w1"]), ("w1", 0, ["w1"], [])],
)
def test_each_is_named_once(names: str, stops: int, left_out: list[str], warned: list[str]) -> None:
    found = tolerated(names, 2, stops=stops)
    assert (found["hosts"], list(found["left_out"])) == (names.split(), left_out)
    assert [line.split()[0] for line in found["warnings"]] == warned


@pytest.mark.parametrize(
    ("names", "most", "trial"), [("w1", 0, False), ("w1 w2", 1, False), ("cp2", 2, False), ("w2", 2, True)]
)
def test_what_stops_the_run(names: str, most: int, trial: bool) -> None:
    with pytest.raises(KubeopsError, match=f"left {names.replace(' ', ', ')} cordoned"):
        tolerated(names, most, trial=trial)


CANARY = {"upgrade_cluster_group": "workers", "plan_upgrade_result": planned(canary=1)}


@pytest.mark.parametrize(
    ("failed", "begun", "most", "given", "stops"),
    [
        pytest.param("", "", 1, {}, "", id="before the first step, in the plan"),
        pytest.param("w5", "", 1, {}, "", id="before the first step, left out"),
        pytest.param("w5", "", 1, {"__rolling_update_index": 1}, "w5", id="no further minor version"),
        pytest.param("w1", "", 2, {}, "w1, w5", id="another one before the first step"),
        pytest.param("w5", "", 1, CANARY, "", id="it is not the canary"),
        pytest.param("w1", "", 2, CANARY, "w1, w5", id="the canary has failed"),
        pytest.param("w1", "", 1, {"upgrade_cluster_group": "workers"}, "w1, w5", id="it counts"),
        pytest.param("w1", "w5", 1, {"upgrade_cluster_group": "workers"}, "", id="its change has repaired it"),
    ],
)
def test_how_w5_counts(failed: str, begun: str, most: int, given: dict[str, Any], stops: str) -> None:
    playing = [name for name in (*CONTROL_PLANES, *WORKERS) if name != failed]
    given = {**given, "__rolling_update_offline": {"hosts": ["w5"]}}
    here = host(ansible_play_hosts=playing, upgrade_cluster_max_fail=most, **given)
    said = refused(upgrade.refuse_broken, here, RUN, {"begun": begun.split()}, ["w2", "w3"])
    assert said.partition(" failed or")[0] == stops
