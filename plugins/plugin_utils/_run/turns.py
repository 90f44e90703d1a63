# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tracks which hosts have started and finished a task, while Ansible still waits for the others."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import quote

from ansible import constants

from .._ansible import events


@dataclass(frozen=True)
class Turns:
    """Each host has its own worker process on the controller, so the state is kept in files."""

    directory: Path

    @classmethod
    def of(cls, task: Any) -> Turns:
        """In the run's temporary directory, which Ansible removes."""
        return cls(Path(constants.DEFAULT_LOCAL_TMP, f"kubeops-turns-{events.task_id(task)}"))

    def begin(self, name: str) -> None:
        """Record that this host has started the task."""
        self._write(self._note(name, "begun"))

    def end(self, name: str) -> None:
        """Record that this host has finished the task, successfully or not."""
        self._write(self._note(name, "ended"))

    def begun(self, name: str) -> bool:
        """Whether this host has started the task."""
        return self._note(name, "begun").exists()

    def running(self, name: str) -> bool:
        """Whether this host has started the task and not finished it."""
        return self.begun(name) and not self._note(name, "ended").exists()

    def _note(self, name: str, what: str) -> Path:
        return self.directory / f"{quote(name, safe='')}.{what}"

    def _write(self, note: Path) -> None:
        self.directory.mkdir(parents=True, exist_ok=True)
        note.touch()
