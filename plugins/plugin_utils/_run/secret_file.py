# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files on the controller that only their owner may read."""

from __future__ import annotations

from pathlib import Path

from . import controller_file
from .output_path import warn_if_lost

MODE = controller_file.PRIVATE


def same(dest: Path, content: str) -> bool:
    """Whether the file has exactly this content and mode 0600."""
    return dest.is_file() and dest.stat().st_mode & 0o777 == MODE and dest.read_text(encoding="utf-8") == content


def write(dest: Path, content: str) -> None:
    """Write the file atomically, with mode 0600 from the start."""
    warn_if_lost(dest)
    dest.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    controller_file.replace(dest, content, MODE)
