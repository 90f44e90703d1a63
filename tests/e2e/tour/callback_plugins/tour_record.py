# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds a playbook's name to the file in KUBEOPS_TOUR_RECORD if it ran tasks, without a failure and without --check."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from ansible import context
from ansible.plugins.callback import CallbackBase


class CallbackModule(CallbackBase):  # type: ignore[misc]
    CALLBACK_VERSION = 2.0
    CALLBACK_TYPE = "aggregate"
    CALLBACK_NAME = "tour_record"

    def v2_playbook_on_start(self, playbook: Any) -> None:
        self._name = Path(playbook._file_name).stem

    def v2_playbook_on_stats(self, stats: Any) -> None:
        if stats.ok and not any(stats.failures.values()) and not context.CLIARGS["check"]:
            with Path(os.environ["KUBEOPS_TOUR_RECORD"]).open("a") as record:
                record.write(f"{self._name}\n")
