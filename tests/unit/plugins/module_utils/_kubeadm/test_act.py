# SPDX-License-Identifier: GPL-3.0-or-later
"""A join that is resumed after etcd has promoted its member."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import act

PHASES = (Path(__file__).parents[3] / "fixtures/kubeadm/1.36.3/join_help_phases.txt").read_text(encoding="utf-8")
OLDER = "".join(line for line in PHASES.splitlines(keepends=True) if not line.startswith("etcd-join"))


@pytest.mark.parametrize(
    ("usage", "given", "skipped"),
    [
        pytest.param(PHASES, {}, ["etcd-join"], id="the phase is skipped"),
        pytest.param(PHASES, {"skipPhases": ["preflight"]}, ["preflight", "etcd-join"], id="beside others"),
        pytest.param(OLDER, {}, None, id="kubeadm would refuse a phase that it lacks"),
    ],
)
def test_the_member_stays_as_it_is(usage: str, given: dict[str, Any], skipped: list[str] | None) -> None:
    runner = cast(Any, SimpleNamespace(run=lambda _argv, **_options: SimpleNamespace(stdout=usage)))
    document = act.without_etcd(runner, {"kind": "JoinConfiguration", **given})
    assert (document["kind"], document.get("skipPhases")) == ("JoinConfiguration", skipped)
