# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When haproxy_connect_any is turned on."""

from __future__ import annotations

from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import selinux
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan, Step
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer import probe
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer.selinux import (
    apply,
    needed,
    with_boolean,
)


@pytest.mark.parametrize(
    ("boolean", "enforcing", "running", "expected"),
    [
        pytest.param(None, None, False, False, id="no SELinux"),
        pytest.param(None, True, False, False, id="a policy without the boolean"),
        pytest.param(False, True, False, True, id="new host"),
        pytest.param(False, False, True, True, id="runs only because of setenforce 0"),
        pytest.param(False, True, True, False, id="runs with the operator's own rules"),
        pytest.param(True, True, False, False, id="already on"),
    ],
)
def test_needed(boolean: bool | None, enforcing: bool | None, running: bool, expected: bool) -> None:
    assert needed(boolean, enforcing, running) is expected


@pytest.mark.parametrize(("value", "actions"), [("0 0", ["setsebool", "start"]), ("1 1", ["start"])])
def test_it_is_set_permanently_before_haproxy_starts(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, value: str, actions: list[str]
) -> None:
    (tmp_path / "booleans").mkdir()
    (tmp_path / "booleans" / "haproxy_connect_any").write_text(value)
    (tmp_path / "enforce").write_text("1")
    monkeypatch.setattr(selinux, "FILE_SYSTEM", tmp_path)
    monkeypatch.setattr(probe, "running_fingerprint", lambda: None)
    plan, runner = with_boolean(Plan(steps=(Step("start", "haproxy", "it is stopped"),))), Mock()
    apply(runner, plan)
    assert [step.action for step in plan.steps] == actions
    commands = [call.args[0] for call in runner.run.call_args_list]
    assert commands == [["setsebool", "-P", "haproxy_connect_any", "on"]] * ("setsebool" in actions)
