# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Notes which hosts a run changes, for its record. Not every playbook has a plan."""

from __future__ import annotations

from typing import Any

from ansible.plugins.callback import CallbackBase

from .._ansible.events import part
from .._run import cluster_lock, run_notes


class RecordCallback(CallbackBase):
    """Only what happens under the cluster lock counts."""

    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "kubeops_record"
    CALLBACK_NEEDS_ENABLED = False

    def v2_runner_on_ok(self, result: Any) -> None:
        if not cluster_lock.is_held() or part(result, "task").check_mode or not part(result, "result").get("changed"):
            return
        host = part(result, "host").get_name()
        if not any(host in note.get("changed", ()) for note in run_notes.read()):
            run_notes.add({"changed": [host]})

    def v2_runner_on_failed(self, result: Any, ignore_errors: bool = False) -> None:
        self.v2_runner_on_ok(result)
