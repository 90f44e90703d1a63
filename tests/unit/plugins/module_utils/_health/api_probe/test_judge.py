# SPDX-License-Identifier: GPL-3.0-or-later
"""When the probe's statistics are trusted, and when they exceed the error budget."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._health.api_probe import judge

NONE: dict[str, Any] = {}
SEEN: dict[str, Any] = {
    "requests": 900,
    "failed": 3,
    "longest_outage": 1.2,
    "failures": [{"at": "then", "request": "read", "reason": "HTTP 503"}],
}


@pytest.mark.parametrize(
    ("active", "age", "expected"),
    [
        pytest.param(True, 1.0, "", id="counting"),
        pytest.param(True, 61.0, "the probe last wrote its statistics 61 s ago", id="stuck"),
        pytest.param(True, None, "the probe has not written any statistics", id="no account"),
        pytest.param(False, 1.0, "the unit kubeops-api-probe is not active", id="dead"),
    ],
)
def test_why_blind(active: bool, age: float | None, expected: str) -> None:
    assert judge.why_blind(active, age) == expected


@pytest.mark.parametrize(
    ("account", "budget", "blind", "message"),
    [
        pytest.param(SEEN, 3, "", "", id="within the budget"),
        pytest.param(SEEN, 2, "", "3 of 900 requests of the API test client failed; the limit is 2", id="beyond"),
        pytest.param(SEEN, 3, "dead", "the API test client is not running", id="within, and the count ended"),
        pytest.param(NONE, 0, "dead", "the API test client is not running", id="never counted"),
        pytest.param(NONE, -1, "dead", "", id="nobody asks"),
    ],
)
def test_budget(account: dict[str, Any], budget: int, blind: str, message: str) -> None:
    if message:
        with pytest.raises(KubeopsError, match=message):
            judge.require_budget(account, budget, blind)
    else:
        judge.require_budget(account, budget, blind)


@pytest.mark.parametrize(("account", "expected"), [(NONE, 0), (SEEN, 897)])
def test_answered(account: dict[str, Any], expected: int) -> None:
    assert judge.answered(account) == expected
