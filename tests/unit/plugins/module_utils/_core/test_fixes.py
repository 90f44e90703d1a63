# SPDX-License-Identifier: GPL-3.0-or-later
"""Every refusal has a fix."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import DEFAULT_FIX, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Refused

PLUGINS = Path(__file__).parents[5] / "plugins"
# The position of the fix among the positional arguments.
POSITIONS = {"Refusal": 2, "Refused": 3, "Finding": 3}


def calls(tree: ast.AST) -> Iterator[tuple[int, str, ast.expr | None]]:
    """Line, class and fix of each refusal and finding. Some get their arguments unpacked from one value."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name) and node.func.id in POSITIONS:
            packed = any(isinstance(one, ast.Starred) for one in node.args) or any(
                word.arg is None for word in node.keywords
            )
            named = next((word.value for word in node.keywords if word.arg == "fix"), None)
            given = node.args[POSITIONS[node.func.id] :][:1]
            if not packed:
                yield node.lineno, node.func.id, given[0] if given else named


def may_be_empty(fix: ast.expr | None) -> bool:
    if isinstance(fix, ast.IfExp):
        return may_be_empty(fix.body) or may_be_empty(fix.orelse)
    return fix is None or (isinstance(fix, ast.Constant) and not fix.value)


def test_every_refusal_is_given_a_fix() -> None:
    found = [
        (path, *call) for path in sorted(PLUGINS.rglob("*.py")) for call in calls(ast.parse(path.read_text("utf-8")))
    ]
    assert len(found) > 150, "the refusals are not found where they are made"
    assert [f"{path.relative_to(PLUGINS)}:{line} {kind}" for path, line, kind, fix in found if may_be_empty(fix)] == []


@pytest.mark.parametrize("fix", ["", " "])
def test_one_that_is_worked_out_is_never_empty(fix: str) -> None:
    assert Refused("rule", "evidence", "", fix).as_error().fix == DEFAULT_FIX
    assert str(Refusal("it is not allowed", fix=fix)).endswith(f"Fix: {DEFAULT_FIX}.")
