# SPDX-License-Identifier: GPL-3.0-or-later
"""Which hosts are searched for expired copies."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import old_copies
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

NEW = {"kubernetes": {"state": "absent"}, "has_backups": False}


@pytest.mark.parametrize(
    ("facts", "variables", "searched"),
    [
        (NEW, {}, False),
        (NEW, {"old_copies_days": 0}, True),
        (NEW, {"groups": {"etcd": ["a"]}}, True),
        ({**NEW, "has_backups": True}, {}, True),
        ({**NEW, "kubernetes": {"state": "complete"}}, {}, True),
        ({}, {}, True),
    ],
)
def test_only_a_new_machine_is_left_out(facts, variables, searched):
    defaults = {"old_copies_days": 30, "old_copies_keep_newest": True, "old_copies_etcd_data_dirs": [], "groups": {}}
    seen = {**facts, observed.RUN: observed.this_run()}
    host = Host({"inventory_hostname": "a", "ansible_facts": {"kubeops_node": seen}, **defaults, **variables})
    assert (old_copies.copies(host) is not None) == searched
