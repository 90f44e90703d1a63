# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packs the collection's node code into one executable file, for jobs that run without Ansible."""

from __future__ import annotations

import base64
import fcntl
import hashlib
import io
import re
import zipfile
from functools import cache
from pathlib import Path

from ansible import constants

PACKAGE = "kubeops"
# Reproducible, so that an unchanged program is an unchanged file.
_MOMENT = (1980, 1, 1, 0, 0, 0)
# Node code imports its own modules only in this form. Parsing each file would take several times as long.
_IMPORT = re.compile(r"^ *from (\.+)([\w.]*) import (\([^)]*\)|.*)", re.MULTILINE)
_MAIN = """\
# SPDX-License-Identifier: GPL-3.0-or-later
import sys

from kubeops.{module} import main

sys.exit(main(sys.argv[1:]))
"""


def build(module_utils: Path, module: str) -> bytes:
    """Return a zip application (PEP 441) whose entry point is a module's main(arguments). The node adds the shebang.

    module_utils: the directory of the packages. module: a dotted name below it, as ``_operations.rebuild.program``.
    """
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        _add(archive, "__main__.py", _MAIN.format(module=module))
        for path in sorted(_imported(module_utils, module)):
            _add(archive, f"{PACKAGE}/{path.relative_to(module_utils).as_posix()}", path.read_text(encoding="utf-8"))
    return buffer.getvalue()


@cache
def encoded(module_utils: Path, module: str) -> str:
    """The same in Base64, as the option of a module. Each host has its own process, and the first packs it for all."""
    with Path(constants.DEFAULT_LOCAL_TMP, f"kubeops-{module}-{digest(module_utils)}").open("a+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        if not (text := file.read()).endswith("\n"):
            text = base64.b64encode(build(module_utils, module)).decode()
            file.truncate(0)
            file.write(f"{text}\n")
    return text.strip()


@cache
def digest(module_utils: Path) -> str:
    """The SHA-256 of the code in such a program, without the time that packing it takes."""
    return hashlib.sha256(b"".join(path.read_bytes() for path in sorted(module_utils.rglob("*.py")))).hexdigest()


def _imported(module_utils: Path, module: str) -> set[Path]:
    """The files of the module, of all that it imports, and of their packages."""
    found: set[Path] = set()
    waiting = [module.split(".")]
    while waiting:
        parts = waiting.pop()
        base = module_utils.joinpath(*parts)
        path = base / "__init__.py" if base.is_dir() else base.with_suffix(".py")
        if path in found or not path.is_file():
            continue
        found.add(path)
        waiting.append(parts[:-1])
        package = path.parent.relative_to(module_utils).parts
        for dots, source, names in _IMPORT.findall(path.read_text(encoding="utf-8")):
            origin = [*package[: len(package) + 1 - len(dots)], *filter(None, source.split("."))]
            waiting += [origin, *([*origin, name] for name in re.findall(r"\w+", names))]
    return found


def _add(archive: zipfile.ZipFile, name: str, text: str) -> None:
    entry = zipfile.ZipInfo(name, _MOMENT)
    entry.compress_type = zipfile.ZIP_DEFLATED
    archive.writestr(entry, text)
