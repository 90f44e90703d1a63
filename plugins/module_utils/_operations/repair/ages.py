# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How long ago files changed."""

from __future__ import annotations

import os
from collections.abc import Iterable
from dataclasses import replace

from ..._core import clock
from .model import Difference


def age(path: str) -> int:
    """Seconds since the file changed, also by a rename or a copy that kept its times; 0 if it does not exist."""
    return max(1, int(clock.now().timestamp() - os.lstat(path).st_ctime)) if os.path.lexists(path) else 0


def dated(differences: Iterable[Difference]) -> list[Difference]:
    """The differences with their age."""
    return [replace(difference, age=age(difference.path)) for difference in differences]
