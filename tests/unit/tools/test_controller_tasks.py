# SPDX-License-Identifier: GPL-3.0-or-later
"""Which tasks would use sudo on the controller."""

from __future__ import annotations

from tools.checks.controller_tasks import found


def test_the_keyword_alone_is_not_enough() -> None:
    here = {"delegate_to": "localhost", "become": False}
    tasks = [
        {"name": "right", **here, "vars": {"ansible_become": False}},
        {"name": "on a node", "delegate_to": "cp1"},
        {"block": [{"name": "keyword", **here}], "always": [{"name": "other variables", **here, "vars": {"a": 1}}]},
    ]
    assert list(found([{"hosts": "all", "tasks": tasks}])) == ["keyword", "other variables"]
