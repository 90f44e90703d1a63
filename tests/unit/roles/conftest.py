# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests of roles are slow, so the oldest ansible-core repeats only those marked `oldest_core` by default."""

from __future__ import annotations

import os
import sys
from pathlib import Path

import pytest

from tools import paths

FULL = "KUBEOPS_E2E_FULL"


def pytest_runtest_setup(item: pytest.Item) -> None:
    oldest = Path(sys.prefix).resolve() == paths.VENV_OLDEST.resolve()
    if oldest and not os.environ.get(FULL) and not item.get_closest_marker("oldest_core"):
        pytest.skip(f"runs under the newest ansible-core; {FULL}=1 repeats it under the oldest")
