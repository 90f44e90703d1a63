# SPDX-License-Identifier: GPL-3.0-or-later
"""Waiting until success or timeout, with failed attempts in between."""

from __future__ import annotations

import operator
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, LastingError, Refusal

SILENT = KubeopsError("no answer", seen="TimeoutError: timed out")
REFUSED = Refusal("no", fix="something else", rule="a_rule")


@pytest.fixture(autouse=True)
def seconds(monkeypatch: pytest.MonkeyPatch) -> list[float]:
    """The present moment, which only sleeping moves."""
    now = [0.0]
    monkeypatch.setattr(clock, "monotonic", lambda: now[0])
    monkeypatch.setattr(clock.time, "sleep", lambda pause: now.__setitem__(0, now[0] + pause))
    return now


class Looks:
    """Shows one thing after the other, the last for ever; an error is raised."""

    def __init__(self, *seen: Any) -> None:
        self.seen = list(seen)

    def __call__(self) -> Any:
        one = self.seen.pop(0) if len(self.seen) > 1 else self.seen[0]
        if isinstance(one, Exception):
            raise one
        return one


@pytest.mark.parametrize(
    ("look", "timeout", "found", "took"),
    [
        pytest.param(Looks(1), 10, 1, 0, id="at once"),
        pytest.param(Looks(0, SILENT, SILENT, 1), 10, 1, 3, id="looks that fail are taken for not yet"),
        pytest.param(Looks(0), 10, 0, 10, id="the time is up"),
        pytest.param(Looks(SILENT, 0), 0, SILENT, 0, id="without time there is one look"),
        pytest.param(Looks(0, SILENT), 10, SILENT, 10, id="the error of the last look"),
        pytest.param(Looks(0, REFUSED), 10, REFUSED, 1, id="a refusal is an answer"),
    ],
)
def test_watch(seconds: list[float], look: Looks, timeout: float, found: object, took: float) -> None:
    if isinstance(found, Exception):
        with pytest.raises(type(found)) as raised:
            clock.watch(look, bool, timeout)
        assert raised.value is found
    else:
        assert clock.watch(look, bool, timeout) == found
    assert seconds[0] == took


def test_until() -> None:
    assert clock.until(Looks(False, SILENT, True), 10) is True
    assert clock.until(Looks(False), 10) is False
    assert clock.watch(Looks(["left"], []), operator.not_, 10) == []


def test_what_lasts_is_not_waited_for() -> None:
    asked: list[int] = []

    def look() -> bool:
        asked.append(1)
        raise LastingError("it is switched off")

    with pytest.raises(LastingError):
        clock.until(look, 60)
    assert asked == [1]
