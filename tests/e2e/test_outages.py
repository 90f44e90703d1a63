# SPDX-License-Identifier: GPL-3.0-or-later
"""The commands that diagnose_cluster prints end each outage in outages.py."""

from __future__ import annotations

from pathlib import Path

import pytest

from . import repairs
from .cluster import FULL_ONLY, Cluster
from .outages import OUTAGES

pytestmark = FULL_ONLY


@pytest.mark.parametrize("name", OUTAGES)
def test_the_printed_commands_end_the_outage(cluster: Cluster, name: str, tmp_path: Path) -> None:
    repairs.end(cluster, OUTAGES[name], tmp_path)
