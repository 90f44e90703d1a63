# SPDX-License-Identifier: GPL-3.0-or-later
"""Every pod that has had no node for minutes has a reason, also if no scheduler has given one."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import lacking_pods

LONG_AGO = "2020-01-01T00:00:00Z"


@pytest.mark.parametrize(
    ("spec", "state", "reason"),
    [
        ({"schedulerName": "volcano"}, None, "no scheduler named volcano has looked at it"),
        ({"schedulerName": "volcano", "nodeName": "w1"}, None, ""),
        ({"schedulerName": "default-scheduler"}, None, ""),
        ({}, {"reason": "SchedulingGated", "message": "Scheduling is blocked"}, ""),
        ({}, {"reason": "SchedulerError", "lastTransitionTime": LONG_AGO}, "SchedulerError"),
    ],
)
def test_reasons(spec, state, reason):
    conditions = [{"type": "PodScheduled", "status": "False", **state}] if state else []
    pod = {"metadata": {"creationTimestamp": LONG_AGO}, "spec": spec}
    assert lacking_pods.why_not_scheduled({**pod, "status": {"phase": "Pending", "conditions": conditions}}) == reason


def test_a_new_pod_may_wait():
    metadata = {"creationTimestamp": f"{clock.now():%Y-%m-%dT%H:%M:%SZ}"}
    pod = {"metadata": metadata, "spec": {"schedulerName": "volcano"}, "status": {"phase": "Pending"}}
    assert lacking_pods.why_not_scheduled(pod) == ""
