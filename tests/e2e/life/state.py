# SPDX-License-Identifier: GPL-3.0-or-later
"""What the test remembers between its runs."""

from __future__ import annotations

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

from tests.lab.shell import write


@dataclass
class Writes:
    """Numbered writes. One that was sent but is in neither list may or may not exist."""

    present: list[int] = field(default_factory=list)
    absent: list[int] = field(default_factory=list)
    sent: int = 0

    def restored(self, backup: Writes) -> Writes:
        """The expectation after a restore. Numbers are never used again."""
        return Writes(list(backup.present), [*backup.absent, *range(backup.sent, self.sent)], self.sent)


@dataclass
class Backup:
    """number: as in restore:1, or 0 if another step took it. nodes, proxy, pod_subnet: the cluster at that time."""

    number: int
    path: str
    writes: Writes
    nodes: list[str]
    proxy: bool
    pod_subnet: str = ""


@dataclass
class State:
    """finished: how many steps are over. done, notes: the finished parts and the choices of the next one.

    hosts, versions: the first machines, and the versions for upgrades. retired: see credentials.py.
    proxy: the control plane has inherited one. failed: steps that were left behind with a failure.
    revoked: the API paths of bootstrap tokens and bindings that must not exist.
    """

    hosts: list[str]
    versions: list[str]
    steps: list[str] = field(default_factory=list)
    finished: int = 0
    done: list[str] = field(default_factory=list)
    notes: dict[str, Any] = field(default_factory=dict)
    failed: list[str] = field(default_factory=list)
    proxy: bool = False
    writes: Writes = field(default_factory=Writes)
    backups: list[Backup] = field(default_factory=list)
    retired: list[dict[str, str]] = field(default_factory=list)
    revoked: list[str] = field(default_factory=list)

    def save(self, file: Path) -> None:
        write(file, json.dumps(asdict(self), indent=1), 0o600)

    @classmethod
    def load(cls, file: Path) -> State:
        data = json.loads(file.read_text())
        backups = [Backup(**{**one, "writes": Writes(**one["writes"])}) for one in data["backups"]]
        return cls(**{**data, "writes": Writes(**data["writes"]), "backups": backups})
