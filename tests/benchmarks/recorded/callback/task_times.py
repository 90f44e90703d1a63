# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the processor time of each task, workers included, as JSON to the file in KUBEOPS_TASK_TIMES.

Other work on the machine does not count. Its keys are tasks, a list of action and seconds; starts, each task's name and
the seconds before it; and mib, the memory of the largest process.
"""

from __future__ import annotations

DOCUMENTATION = """
name: task_times
type: aggregate
short_description: Processor time of each task
description: For benchmarks.
author: kubeops.cluster contributors (@kubeops)
"""

import json
import os
import resource
from pathlib import Path
from typing import Any

from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):  # type: ignore[misc]  # ansible-core carries no type information
    """A task lasts until its last host has a result. What Ansible does between tasks belongs to none."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "task_times"

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self._began: list[tuple[str, float]] = []
        self._starts: list[tuple[str, float]] = []
        self._ended: dict[int, float] = {}

    def v2_playbook_on_task_start(self, task: Any, is_conditional: bool) -> None:
        self._began.append((task.action, used()))
        self._starts.append((task.name, used()))

    def v2_runner_on_ok(self, result: Any) -> None:
        self._ended[len(self._began) - 1] = used()

    v2_runner_on_skipped = v2_runner_on_ok

    def v2_playbook_on_stats(self, stats: Any) -> None:
        tasks = [[action, self._ended.get(place, began) - began] for place, (action, began) in enumerate(self._began)]
        kib = max(resource.getrusage(who).ru_maxrss for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
        found = json.dumps({"tasks": tasks, "starts": self._starts, "mib": kib // 1024})
        Path(os.environ["KUBEOPS_TASK_TIMES"]).write_text(found, encoding="utf-8")


def used() -> float:
    """Processor seconds of this process and of those that it started."""
    return sum(os.times()[:4])
