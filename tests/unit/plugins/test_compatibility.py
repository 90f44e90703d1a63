# SPDX-License-Identifier: GPL-3.0-or-later
"""Plugins that are kept for compatibility say so, have no caller, and contain no logic of their own."""

from __future__ import annotations

import ast
import re
from functools import cache
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[3]


def marked(folder: str, mark: str) -> list[Path]:
    pattern = re.compile(rf"^short_description: .* \({mark}\)$", re.MULTILINE)
    return [path for path in sorted((ROOT / "plugins" / folder).glob("*.py")) if pattern.search(path.read_text())]


@cache
def tasks() -> str:
    return "\n".join(path.read_text() for folder in ("roles", "playbooks") for path in (ROOT / folder).rglob("*.yml"))


def is_called(plugin: Path) -> bool:
    call = r"\|\s*kubeops\.cluster\.{}\b" if plugin.parent.name == "filter" else r"kubeops\.cluster\.{}:"
    return bool(re.search(call.format(plugin.stem), tasks()))


@pytest.mark.parametrize(
    "plugin", [*marked("filter", "compatibility"), *marked("modules", "compatibility")], ids=lambda path: path.stem
)
def test_it_has_the_note_and_no_caller(plugin: Path) -> None:
    assert "kubeops.cluster.compatibility\n" in plugin.read_text()
    assert not is_called(plugin)


@pytest.mark.parametrize("plugin", marked("filter", "compatibility"), ids=lambda path: path.stem)
def test_a_filter_only_passes_its_arguments_on(plugin: Path) -> None:
    decisions = (ast.If, ast.IfExp, ast.For, ast.While, ast.comprehension)
    assert not [node for node in ast.walk(ast.parse(plugin.read_text())) if isinstance(node, decisions)]


def test_an_internal_filter_without_a_caller_is_marked() -> None:
    assert not [plugin.stem for plugin in marked("filter", "internal") if not is_called(plugin)]
