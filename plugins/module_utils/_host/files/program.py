# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs a program that the controller has packed for a timer."""

from __future__ import annotations

import base64
import shutil
import sys
from pathlib import Path

from ..._core import files, interpreter
from ..._core.errors import KubeopsError
from ..._core.runner import Runner

# Prints the major version of cryptography, up to the oldest supported one; 0 without it.
_PROBE = """\
import importlib.util, sys
assert sys.version_info >= (3, 9)
version = __import__("cryptography").__version__ if importlib.util.find_spec("cryptography") else "0"
print(min(36, int(version.split(".")[0])))
"""


def _shebang(runner: Runner) -> tuple[bytes, bool]:
    """The line for the best Python, and whether it has cryptography. The default one wins a tie: it lasts longer."""
    pythons = [path for path in dict.fromkeys((interpreter.DEFAULT, sys.executable)) if Path(path).exists()]
    found = {path: runner.run([path, "-I", "-c", _PROBE], check=False, timeout=60) for path in pythons}
    versions = {path: int(result.stdout) for path, result in found.items() if result.rc == 0}
    python = max(versions, key=versions.__getitem__, default=sys.executable)
    return f"#!/usr/bin/env {python}\n".encode(), bool(versions.get(python))


def has_wrong_python(runner: Runner, path: str) -> bool:
    """Whether the program is installed, but with another Python than it would get now."""
    content = files.read_bytes(path)
    return content is not None and not content.startswith(_shebang(runner)[0])


def install(runner: Runner, path: str, encoded: str, *, needs_cryptography: bool = False) -> bool:
    """encoded: its content in Base64, without a shebang. Returns whether the file has changed."""
    shebang, has_cryptography = _shebang(runner)
    if needs_cryptography and not has_cryptography:
        raise KubeopsError(
            f"{path} would not work, because the Python library cryptography is missing on this node",
            fix=interpreter.cryptography_fix(interpreter.other(), apt=bool(shutil.which("apt-get"))),
        )
    content = shebang + base64.b64decode(encoded)
    if files.read_bytes(path) == content:
        return False
    Path(path).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    files.write_atomic(path, content, mode=0o755)
    return True
