# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Replaces files on the controller, and keeps a copy of content that this collection cannot write again."""

from __future__ import annotations

import json
import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ansible.utils.display import Display

from ...module_utils._core import clock, files, locks
from ...module_utils._operations.old_copies import plan

PRIVATE, PUBLIC = 0o600, 0o644
# Next to the replaced file. Ansible ignores hidden directories in an inventory, and Git follows the .gitignore in it.
BACKUPS = ".kubeops-backups"
LOCK_SECONDS = 30

display = Display()


def replace(path: Path, text: str, mode: int) -> None:
    """Write the file atomically. A symbolic link stays, and its target is written. Only root can keep the owner."""
    owner, group = (None, None) if os.geteuid() == 0 else (os.geteuid(), os.getegid())
    files.write_atomic(str(path), text, mode, owner, group, follow=True)


def back_up(path: Path) -> Path:
    """Copy the file to a place that only this user can read, and return the copy's path."""
    directory = path.parent / BACKUPS
    directory.mkdir(mode=0o700, exist_ok=True)
    files.write_atomic(str(directory / ".gitignore"), "*\n")
    copy = directory / f"{path.name}.{clock.now():%Y%m%dT%H%M%S.%fZ}"
    files.write_atomic(str(copy), path.read_bytes(), PRIVATE)
    expire(path)
    return copy


def expire(path: Path) -> None:
    """Remove the expired copies beside this file. They contain credentials and Secrets."""
    found = (plan.named(str(copy)) for copy in (path.parent / BACKUPS).glob("*") if copy.is_file())
    for step in plan.make(filter(None, found), clock.now(), plan.DAYS, keep_newest=False).steps:
        Path(step.target).unlink(missing_ok=True)


def write_output(path: Path, text: str, mode: int | None = None) -> None:
    """Write a report, a plan, metrics or a CSR. Without a mode, an existing file keeps its own."""
    if path.exists():
        if not same_kind(path.read_bytes().decode("utf-8", "replace"), text):
            display.warning(f"{path} had other content, and was replaced. The old file is {back_up(path)}.")
        mode = mode or stat.S_IMODE(path.stat().st_mode)
    replace(path, text, mode or PUBLIC)


def same_kind(old: str, new: str) -> bool:
    """Whether the old text is empty, or an earlier output of what produced the new one (pure)."""
    return not old.strip() or _kind(old) == _kind(new)


@contextmanager
def locked(path: Path) -> Iterator[None]:
    """Let other runs wait while this one reads and rewrites the file. Raises OSError if one of them does not finish."""
    directory = path.resolve().parent
    directory.mkdir(mode=0o700, parents=True, exist_ok=True)
    handle = os.open(directory, os.O_RDONLY | os.O_DIRECTORY)
    try:
        if not clock.until(lambda: locks.acquire(handle), LOCK_SECONDS, 0.1):
            raise TimeoutError(f"another process has locked {directory} for {LOCK_SECONDS} s")
        yield
    finally:
        os.close(handle)


def _kind(text: str) -> object:
    """The keys of a JSON object, a list of findings, the prefixes of metrics, the labels of PEM blocks, or the text."""
    try:
        document = json.loads(text)
    except ValueError:
        document = None
    if isinstance(document, dict):
        return sorted(document)
    if isinstance(document, list) and all(isinstance(entry, dict) and "rule" in entry for entry in document):
        return "findings"
    lines = text.splitlines()
    if any(line.startswith(("# HELP ", "# TYPE ")) for line in lines[:2]):
        return {line.partition("_")[0] for line in lines if line and not line.startswith("#")}
    if text.startswith("-----BEGIN "):
        return [line for line in lines if line.startswith("-----")]
    return text
