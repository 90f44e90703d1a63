# SPDX-License-Identifier: GPL-3.0-or-later
"""What stays on the screen, with a display that others use, too."""

from __future__ import annotations

import threading
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.progress import screen
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import output


class Display:
    """Of Ansible's, what is used here."""

    def __init__(self) -> None:
        self._lock = threading.RLock()

    def display(self, msg: str, color: str | None = None, stderr: bool = False) -> None:
        print(msg)


@pytest.fixture
def display() -> Display:
    return Display()


def opened(display: Any) -> screen.Screen:
    found = screen.Screen(display)
    found.open(lambda: None)
    return found


def test_the_live_line_makes_room(
    display: Display, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(output, "terminal", lambda: True)
    found = opened(display)
    found.live("waiting, 1 s")
    found.live("waiting, 1 s")
    display.display("a plan of another callback")
    found.live("waiting, 2 s")
    found.close()
    display.display("after the run")
    erase = "\x1b[1A\r\x1b[K"
    assert capsys.readouterr().out == (
        f"waiting, 1 s\n{erase}a plan of another callback\nwaiting, 2 s\n{erase}after the run\n"
    )


def test_a_log_gets_it_after_a_silence(
    display: Display, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(output, "terminal", lambda: False)
    now = [100.0]
    monkeypatch.setattr(screen.time, "monotonic", lambda: now[0])
    found = screen.Screen(display)
    for second in range(100, 170, 5):
        now[0] = second
        found.live(f"waiting, {second - 100} s")
    assert capsys.readouterr().out == "waiting, 30 s\nwaiting, 60 s\n"
