# SPDX-License-Identifier: GPL-3.0-or-later
"""The benchmark's simulated hosts still get through the roles."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.benchmarks import large_hosts
from tests.e2e.cluster import FULL_ONLY


@FULL_ONLY
@pytest.mark.parametrize("name", large_hosts.SCENES)
def test_each_scene_reaches_its_fourth_batch(tmp_path: Path, name: str) -> None:
    assert min(large_hosts.measure(tmp_path, name, 8).values()) > 0
