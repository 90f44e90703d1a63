# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The record of the cluster lock, which every control plane has a copy of. plugin_utils/_run/cluster_lock writes it."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, fields
from pathlib import Path
from typing import Any

from .._core import clock, files

# Not in /run/kubeops: a reset empties that directory while it holds the lock.
PATH = "/run/kubeops-cluster.lock"
RENEW_SECONDS = 10
EXPIRY_SECONDS = 60


@dataclass(frozen=True)
class Holder:
    """A run of ansible-playbook.

    run: host name, process id and process start time. machine: identifies the process namespace of that id.
    started: when the run took the lock, in UTC. progress: changes while it runs, and must stay the last key.
    """

    run: str
    machine: str
    playbook: str
    user: str
    started: str
    progress: str = ""

    def as_line(self) -> str:
        """The content of the lock file."""
        return json.dumps(asdict(self))

    def __str__(self) -> str:
        host, pid, _began = self.run.rsplit(" ", 2)
        progress = f": {self.progress}" if self.progress else ""
        return f"{self.playbook}, run by {self.user} on {host} (process {pid}) since {self.started[:19]}Z{progress}"


def parse(line: str) -> Holder | None:
    """The holder that a lock file names. Any other content means that the lock is free."""
    try:
        found = {"progress": "", **json.loads(line)}
        holder = Holder(**{field.name: str(found[field.name]) for field in fields(Holder)})
    except (ValueError, KeyError, TypeError):
        return None
    words = holder.run.rsplit(" ", 2)
    return holder if len(words) == 3 and words[1].isdigit() and words[2].isdigit() else None


def held() -> dict[str, Any]:
    """The run that holds the lock, and the seconds since it last renewed it; empty if the lock is free or expired."""
    holder = parse(files.read_text(PATH) or "")
    if holder is None:
        return {}
    silent = round(clock.now().timestamp() - Path(PATH).stat().st_mtime)
    found = {"holder": holder.run, "silent": silent, "playbook": holder.playbook, "started": holder.started}
    return {**found, "description": str(holder)} if silent <= EXPIRY_SECONDS else {}
