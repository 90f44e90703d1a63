# SPDX-License-Identifier: GPL-3.0-or-later
"""Names of the collection's tasks, for tests that kill or disturb a run at one of them."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from pathlib import Path
from typing import Any

import yaml

REPO = Path(__file__).resolve().parents[2]
SECTIONS = ("pre_tasks", "tasks", "post_tasks", "block", "rescue", "always")
# Ansible prints no TASK line for plays, blocks and imports.
NOT_PRINTED = {"hosts", "block", "import_playbook", "import_role", "import_tasks"}


def printed(entries: Any) -> Iterator[str]:
    """Names that Ansible prints of a list of plays or tasks."""
    for entry in entries or ():
        if "name" in entry and not NOT_PRINTED & {key.rpartition(".")[2] for key in entry}:
            yield str(entry["name"])
        for section in SECTIONS:
            yield from printed(entry.get(section))


@cache
def names() -> frozenset[str]:
    """Of all roles and playbooks."""
    files = [*REPO.glob("roles/*/tasks/**/*.yml"), *REPO.glob("playbooks/**/*.yml")]
    return frozenset(name for file in files for name in printed(yaml.load(file.read_text(), yaml.CSafeLoader)))


def require(words: str) -> None:
    """Fail before a run that would never reach the task."""
    if not any(words in name for name in names()):
        raise AssertionError(f"No task has {words!r} in its name. If it was renamed, use its new name in the test.")
