# SPDX-License-Identifier: GPL-3.0-or-later
"""Repairs of a working control plane with missing files or objects."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import repair, state

from .test_state import CONTROL_PLANE, WORKER

SERVES = replace(CONTROL_PLANE, serves=True, etcd_works=True, etcd_member=True)


def observed(markers: state.Markers) -> dict[str, Any]:
    concluded = state.classify(markers)
    found = {"state": concluded.state, "role": concluded.role, "evidence": concluded.evidence}
    return {**found, "markers": markers.as_dict()}


@pytest.mark.parametrize(
    ("markers", "steps"),
    [
        pytest.param(SERVES, [], id="nothing is missing"),
        pytest.param(replace(SERVES, admin_conf=False), ["kubeconfig"], id="admin.conf"),
        pytest.param(replace(SERVES, kubelet_conf=False), ["kubeconfig"], id="kubelet.conf"),
        pytest.param(replace(SERVES, node_registered=False), ["register", "mark"], id="the Node"),
        pytest.param(replace(SERVES, control_plane_label=False), ["mark"], id="its label"),
        pytest.param(replace(SERVES, admin_conf=False, serves=False), ["kubeconfig"], id="etcd alone works"),
        pytest.param(replace(CONTROL_PLANE, admin_conf=False), [], id="nothing works: that is no repair"),
        pytest.param(replace(WORKER, node_registered=False), [], id="worker"),
        pytest.param(replace(SERVES, cluster_config=False), [], id="its etcd began anew"),
    ],
)
def test_plan(markers: state.Markers, steps: list[str]) -> None:
    planned = repair.plan(observed(markers), "cp1", can_sign=True)
    assert [step.action for step in planned.steps] == steps
    assert not planned.refusals


def test_without_the_key_of_the_ca_the_refusal_names_the_command_and_no_reset() -> None:
    (refused,) = repair.plan(observed(replace(SERVES, admin_conf=False)), "cp1", can_sign=False).refusals
    assert "kubeadm init phase kubeconfig admin" in refused.fix
    assert "do not reset the node" in refused.fix
