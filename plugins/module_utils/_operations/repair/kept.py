# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the API objects that a repair replaces."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths


def as_new(item: Mapping[str, Any]) -> dict[str, Any]:
    """The object without what the API server has assigned."""
    assigned = ("resourceVersion", "uid", "managedFields")
    return {**item, "metadata": {name: value for name, value in item["metadata"].items() if name not in assigned}}


def keep(identity: Iterable[str], item: Mapping[str, Any]) -> None:
    """Save the object in a form that kubectl replace accepts."""
    directory = Path(paths.BACKUPS, "objects")
    for level in (directory.parent, directory):
        level.mkdir(mode=0o700, parents=True, exist_ok=True)
    name = f"{'_'.join(filter(None, identity))}.{clock.now():%Y%m%dT%H%M%S.%fZ}.json"
    files.write_atomic(str(directory / name), json.dumps(as_new(item), indent=2), mode=0o600)
