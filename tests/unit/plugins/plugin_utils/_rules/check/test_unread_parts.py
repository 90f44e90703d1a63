# SPDX-License-Identifier: GPL-3.0-or-later
"""A part of cluster_health that fails affects only the rows that need it."""

from __future__ import annotations

from dataclasses import replace

import pytest

from .test_check import healthy, statuses


@pytest.mark.parametrize(
    ("note", "missing", "rows"),
    [
        ("addresses", "", {"nodes"}),
        ("observed", "findings", {"nodes"}),
        ("aggregated_apis", "aggregated_apis", {"extensions"}),
        ("targets", "targets", {"network"}),
        ("versions", "versions", {"nodes", "versions", "network", "extensions"}),
    ],
)
def test_a_part_that_could_not_be_read_makes_its_rows_unknown(note: str, missing: str, rows: set[str]) -> None:
    seen = healthy()
    cluster = {name: part for name, part in seen.cluster.items() if name != missing}
    assert statuses(replace(seen, cluster={**cluster, "notes": {note: "HTTP 500"}})) == dict.fromkeys(rows, "unknown")
