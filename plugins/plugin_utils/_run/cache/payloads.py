# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the zip files of this collection's modules from one run to the next.

Ansible parses every file that a module imports, and keeps the zip file until the run ends (_find_module_utils in
executor/module_common.py). It contains only source code; the options are added for each call. The files are copied as
they are, so if a later Ansible keeps them elsewhere, it builds them as before.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from .store import Store

OURS = "ansible_collections.kubeops.cluster.plugins.modules."
UNFINISHED = ("-part", ".lock")


class Payloads:
    """The zip files that were built from the present content of some source directories."""

    def __init__(self, store: Store, directory: Path, sources: Sequence[Path]) -> None:
        self._store, self._directory, self._sources = store, directory, sources
        self._restored: set[str] = set()
        self._changed_at = self._change_times()
        digest = hashlib.sha256()
        for source, files in zip(sources, self._changed_at):
            for file in sorted(files):
                with open(file, "rb", buffering=0) as opened:  # noqa: PTH123 - Path doubles the time for 800 files
                    content = opened.read()
                digest.update(b"%s\0%d\0" % (os.fsencode(file.removeprefix(str(source.parent))), len(content)))
                digest.update(content)
        self._prefix = f"{digest.hexdigest()}-"

    def restore(self) -> None:
        """Put them where Ansible looks for them."""
        self._directory.mkdir(mode=0o700, exist_ok=True)
        for entry in self._store.names():
            if entry.startswith(self._prefix) and (content := self._store.read(entry)):
                file = self._directory / entry.removeprefix(self._prefix)
                aside = file.with_name(f"{file.name}-part")
                aside.write_bytes(content)
                aside.replace(file)
                self._restored.add(file.name)

    def save(self) -> None:
        """Store those that Ansible has built since, unless a source file was changed meanwhile."""
        built = [file for file in self._directory.glob(f"{OURS}*") if not file.name.endswith(UNFINISHED)]
        new = [file for file in built if file.name not in self._restored]
        if new and self._change_times() == self._changed_at:
            for file in new:
                self._store.write(self._prefix + file.name, file.read_bytes())
                self._restored.add(file.name)

    def _change_times(self) -> list[dict[str, int]]:
        return [dict(_python_files(str(source))) for source in self._sources]


def _python_files(directory: str) -> Iterator[tuple[str, int]]:
    """Path and change time of each; a directory that does not exist has none."""
    with contextlib.suppress(FileNotFoundError), os.scandir(directory) as entries:
        for entry in entries:
            if entry.name.endswith(".py"):
                yield entry.path, entry.stat().st_ctime_ns
            elif entry.name != "__pycache__" and entry.is_dir():
                yield from _python_files(entry.path)
