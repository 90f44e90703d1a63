# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs a program that the controller has packed for a timer."""

from __future__ import annotations

import base64
import shutil
import sys
from functools import partial
from pathlib import Path

from ..._core import files, interpreter
from ..._core.errors import KubeopsError
from ..._core.runner import Runner

# Prints the major version of cryptography, up to the oldest supported one; 0 without it.
_PROBE = """\
import importlib.util, sys
if sys.version_info < (3, 9): sys.exit(1)
version = __import__("cryptography").__version__ if importlib.util.find_spec("cryptography") else "0"
print(min(36, int(version.split(".")[0])))
"""


def _cryptography(runner: Runner, python: str) -> int:
    """What _PROBE prints; -1 for a Python that is too old."""
    result = runner.run([python, "-I", "-c", _PROBE], check=False, timeout=60)
    return int(result.stdout) if result.rc == 0 else -1


def _python(runner: Runner) -> str:
    """The default one, which lasts longer, unless Ansible has another with a better cryptography."""
    if other := interpreter.other():
        return max(interpreter.DEFAULT, other, key=partial(_cryptography, runner))
    return interpreter.DEFAULT if Path(interpreter.DEFAULT).exists() else sys.executable


def _shebang(python: str) -> bytes:
    return f"#!/usr/bin/env {python}\n".encode()


def has_wrong_python(runner: Runner, path: str) -> bool:
    """Whether the program is installed, but with another Python than it would get now."""
    content = files.read_bytes(path)
    return content is not None and not content.startswith(_shebang(_python(runner)))


def install(runner: Runner, path: str, encoded: str, *, needs_cryptography: bool = False) -> bool:
    """encoded: its content in Base64, without a shebang. Returns whether the file has changed."""
    python = _python(runner)
    if needs_cryptography and _cryptography(runner, python) <= 0:
        raise KubeopsError(
            f"{path} would not work, because the Python library cryptography is missing on this node",
            fix=interpreter.cryptography_fix(interpreter.other(), apt=bool(shutil.which("apt-get"))),
        )
    content = _shebang(python) + base64.b64decode(encoded)
    if files.read_bytes(path) == content:
        return False
    Path(path).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    files.write_atomic(path, content, mode=0o755)
    return True
