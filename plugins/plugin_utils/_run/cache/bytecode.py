# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Caches the bytecode of this collection. Ansible's collection loader compiles every file again in every run."""

from __future__ import annotations

import hashlib
import marshal
import os
import sys
from collections.abc import Sequence
from importlib.abc import MetaPathFinder
from importlib.machinery import ModuleSpec, SourceFileLoader
from importlib.util import MAGIC_NUMBER, spec_from_file_location
from pathlib import Path
from types import CodeType, ModuleType

from .store import Store


class Loader(SourceFileLoader):
    """Always reads the source, and uses bytecode only if it was compiled from the same bytes."""

    def __init__(self, fullname: str, path: str, store: Store) -> None:
        super().__init__(fullname, path)
        self._store = store

    def get_code(self, fullname: str) -> CodeType:
        """Return the file's code."""
        path = os.path.realpath(self.path)
        source = self.get_data(path)
        parts = (MAGIC_NUMBER, bytes([sys.flags.optimize]), os.fsencode(path), source)
        name = hashlib.sha256(b"\0".join(parts)).hexdigest()
        stored = self._store.read(name)
        code: CodeType = marshal.loads(stored) if stored else self.source_to_code(source, path)
        if not stored:
            self._store.write(name, marshal.dumps(code))
        return code


class Finder(MetaPathFinder):
    """Finds the files below some packages. Everything else is left to Ansible, and so are the packages themselves."""

    def __init__(self, packages: Sequence[str], store: Store) -> None:
        self._prefixes, self._store = tuple(f"{package}." for package in packages), store

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return how to load the module, or None."""
        if not path or not fullname.startswith(self._prefixes):
            return None
        file = Path(path[0], f"{fullname.rpartition('.')[2]}.py")
        if not file.is_file():
            return None
        return spec_from_file_location(fullname, file, loader=Loader(fullname, str(file), self._store))
