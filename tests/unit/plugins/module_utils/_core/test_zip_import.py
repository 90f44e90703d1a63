# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports from a zip file of sources, as on a node."""

from __future__ import annotations

import subprocess
import sys
import zipfile
from pathlib import Path

from ansible_collections.kubeops.cluster.plugins.module_utils._core import zip_import

# Python tells an audit hook of every compilation.
PROGRAM = """
import sys
sys.path.insert(0, sys.argv[1])
from payload import zip_import
zip_import.compile_once(sys.argv[2])
compiled = []
sys.addaudithook(lambda event, arguments: compiled.append(arguments[1]) if event == "compile" else None)
from payload import first
from payload.below import second
for module in (first, sys.modules["payload.below"], second):
    print(module.__file__, compiled.count(module.__file__))
"""
FILES = ("payload/first.py", "payload/below/__init__.py", "payload/below/second.py")


def imported(archive: Path, file: Path) -> list[str]:
    with zipfile.ZipFile(archive, "w") as payload:
        payload.write(zip_import.__file__, "payload/zip_import.py")
        for name in ("payload/__init__.py", *FILES):
            payload.writestr(name, "VALUE = 1\n")
    argv = [sys.executable, "-I", "-c", PROGRAM, str(archive), str(file)]
    return subprocess.run(argv, check=True, capture_output=True, text=True).stdout.splitlines()


def test_every_file_is_compiled_once_and_keeps_its_name(tmp_path: Path) -> None:
    archive = tmp_path / "payload.zip"
    assert imported(archive, archive / "payload/edge.py") == [f"{archive}/{name} 1" for name in FILES]


def test_the_controller_is_left_as_it_is() -> None:
    hooks = list(sys.path_hooks)
    zip_import.compile_once(zip_import.__file__)
    assert sys.path_hooks == hooks
