# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets kubeadm's dry runs read patches that are not on the node yet."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from .._core import paths

OPTION: dict[str, Any] = {"type": "list", "elements": "dict", "default": []}


@contextmanager
def directory(final: str, patches: Sequence[Mapping[str, str]]) -> Iterator[str]:
    """Yield a temporary directory on tmpfs with these entries of managed_files; without any, the final directory."""
    if not patches:
        yield final
        return
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
        for patch in patches:
            Path(scratch, Path(patch["path"]).name).write_text(patch["content"], encoding="utf-8")
        yield scratch
