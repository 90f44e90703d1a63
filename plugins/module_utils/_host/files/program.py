# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Installs a program that the controller has packed for a timer."""

from __future__ import annotations

import base64
from pathlib import Path

from ..._core import files


def install(path: str, encoded: str) -> bool:
    """encoded: its content in Base64. Returns whether the file has changed."""
    content = base64.b64decode(encoded)
    if files.read_bytes(path) == content:
        return False
    Path(path).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    files.write_atomic(path, content, mode=0o755)
    return True
