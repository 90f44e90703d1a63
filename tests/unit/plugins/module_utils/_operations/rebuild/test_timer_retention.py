# SPDX-License-Identifier: GPL-3.0-or-later
"""What the backup timer prunes."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild.program import own_retention

SIX = {"count": 6, "days": None}


@pytest.mark.parametrize(
    ("manual", "pruned"), [(SIX, {"count": 6, "days": 90}), ({"days": 400}, {"days": 400}), (None, None)]
)
def test_it_leaves_the_classes_of_jobs_alone_and_ends_the_backups_of_playbooks(manual, pruned):
    retention = {"manual": manual, "hourly": SIX, "daily": {"count": 7}}
    settings = {"retention": retention, "schedule": "hourly", "old_copies": {"days": 90}}
    assert own_retention(settings) == {"manual": pruned, "hourly": SIX}
