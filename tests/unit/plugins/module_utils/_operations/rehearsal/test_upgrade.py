# SPDX-License-Identifier: GPL-3.0-or-later
"""Members of etcd that cannot be upgraded, or would come back."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import upgrade


@pytest.mark.parametrize(
    ("running", "brought", "external", "said"),
    [
        ("3.6.6", "3.6.8-0", False, ""),
        ("3.6.8", "3.6.8-0", False, ""),
        ("3.5.32", "3.6.8-0", False, ""),
        ("3.5.20", "3.6.8-0", False, ""),
        ("3.4.30", "3.6.8-0", False, "more than one minor"),
        ("3.5.1", "3.6.8-0", False, "corrupt"),
        ("3.5.21", "3.5.21-0", False, "older than 3.5.24"),
        ("3.5.1", "3.5.1-0", False, "corrupt"),
        ("3.5.26", "3.5.26-0", False, ""),
        ("3.5.24", "3.6.8-0", True, ""),
        ("3.5.16", "3.6.8-0", True, "older than 3.5.24"),
    ],
)
def test_versions_below_the_minimum(running: str, brought: str, external: bool, said: str) -> None:
    found = list(upgrade.etcd_findings({"cp1": running}, brought, "v1.36.3", external=external))
    assert [said in one.message for one in found] == ([True] if said else [])


@pytest.mark.parametrize(("version", "refused"), [("v1.34.1", False), ("v1.34.2", True)])
def test_the_external_minimum_depends_on_the_patch_release(version: str, refused: bool) -> None:
    assert bool(list(upgrade.etcd_findings({"etcd1": "3.5.21"}, "3.6.5-0", version, external=True))) is refused


@pytest.mark.parametrize(("external", "level"), [(False, "warning"), (True, "error")])
def test_the_minimum_stops_only_an_upgrade_with_an_external_etcd(external: bool, level: str) -> None:
    found = upgrade.etcd_findings({"cp1": "3.5.16"}, "3.5.16-0", "v1.34.3", external=external)
    assert [one.level for one in found] == [level]


def test_members_that_were_removed() -> None:
    stored = {"ff": "cp1", "1f": "old", "2f": ""}
    found = list(upgrade.returning({"255": "cp1"}, stored))
    assert [one.message.split(" would")[0] for one in found] == ["the removed member old", "the removed member 2f"]
