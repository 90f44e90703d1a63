# SPDX-License-Identifier: GPL-3.0-or-later
"""How certain a loss of devices is, and that no command accepts it."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis import rules_devices
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence, Node


@pytest.mark.parametrize(
    ("ready", "counts", "expected"),
    [
        pytest.param(True, (8, 0, 0), ["certain"], id="lost in maintenance"),
        pytest.param(True, (8, 7, 7), ["certain"], id="one is gone"),
        pytest.param(True, (0, 8, 7), ["likely"], id="unhealthy"),
        pytest.param(True, (0, 0, 0), ["likely"], id="lost at another reboot"),
        pytest.param(False, (8, 0, 0), [], id="not Ready"),
    ],
)
def test_findings(ready: bool, counts: tuple[int, ...], expected: list[str]) -> None:
    missing = {"resource": "nvidia.com/gpu", **dict(zip(("before", "capacity", "allocatable"), counts))}
    seen = Evidence([Node("w2", "w2")], {"nodes": {"w2": {"ready": ready, "missing_resources": [missing]}}})
    found = [(one.certainty, one.fix.command.repairs, one.fix.then) for one in rules_devices.lost(seen)]
    assert found == [(certainty, False, None) for certainty in expected]
